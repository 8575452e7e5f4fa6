/** A scripted client that opens a WebSocket and sends arbitrary frames. */
import { writeHello, writeToken } from '../../src/authentication/client-handshake.ts';
import { offerNumbers } from '../../src/connection/frame-numbers.ts';
import { Attacker } from './attacker.ts';
import { tokenOf } from './clients.ts';

export interface ScriptedClientOptions {
  readonly name?: string;
  readonly token?: string;
  readonly instance?: Uint8Array;
}

export class ScriptedClient extends Attacker {
  static async connect(port: number): Promise<ScriptedClient> {
    const uninvited = new ScriptedClient(port);
    await uninvited.opened();
    return uninvited;
  }

  /** Performs the handshake. Returns false if it was rejected. */
  async enter({
    name = 'mallory',
    token = tokenOf('mallory'),
    instance = new Uint8Array(16).fill(1),
  }: ScriptedClientOptions = {}): Promise<boolean> {
    this.send(writeHello(name, offerNumbers(instance)));
    if ((await this.receive()) === undefined) return false;
    this.send(writeToken(token));
    this.beginNumbers();
    return (await this.receive()) !== undefined;
  }
}
