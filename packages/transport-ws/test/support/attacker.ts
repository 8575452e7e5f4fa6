/** A scripted node that performs the handshake step by step and then sends arbitrary frames. */
import { randomBytes } from 'node:crypto';
import { WebSocket } from 'ws';
import { DialerHandshake, NO_SESSION } from '../../src/authentication/handshake.ts';
import {
  FRAME_NUMBER_BYTES,
  FrameNumbers,
  offerNumbers,
} from '../../src/connection/frame-numbers.ts';
import { KEY } from './cluster.ts';

export interface AttackerOptions {
  readonly self?: string;
  readonly peer: string;
  readonly key?: Uint8Array;
  readonly instance?: Buffer;
}

export class Attacker {
  readonly ws: WebSocket;
  readonly closed: Promise<number>;
  readonly #frames: Buffer[] = [];
  #wake = (): void => {};
  #isClosed = false;
  #numbers: FrameNumbers | undefined;

  /** Opens the WebSocket without sending anything. */
  constructor(port: number) {
    this.ws = new WebSocket(`ws://127.0.0.1:${port}`, { perMessageDeflate: false });
    this.ws.on('error', () => {});
    this.ws.on('message', (data: Buffer) => {
      this.#frames.push(data);
      this.#wake();
    });
    this.closed = new Promise((resolve) => {
      this.ws.on('close', (code) => {
        this.#isClosed = true;
        this.#wake();
        resolve(code);
      });
    });
  }

  opened(): Promise<void> {
    return new Promise((resolve) => this.ws.once('open', () => resolve()));
  }

  /** The next frame, or undefined when the connection is closed. */
  async receive(): Promise<Buffer | undefined> {
    while (this.#frames.length === 0 && !this.#isClosed) {
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    return this.#frames.shift();
  }

  send(frame: Uint8Array | string): void {
    if (this.#numbers === undefined || typeof frame === 'string') {
      this.ws.send(frame);
      return;
    }
    const numbered = Buffer.concat([frame, Buffer.alloc(FRAME_NUMBER_BYTES)]);
    this.#numbers.stamp(numbered);
    this.ws.send(numbered);
  }

  /** Numbers the binary frames from now on, as they must be after a handshake. */
  protected beginNumbers(): void {
    this.#numbers = new FrameNumbers();
  }

  /** Performs the handshake up to READY. Returns false if it was rejected. */
  async authenticate({
    self = 'attacker',
    peer,
    key = KEY,
    instance,
  }: AttackerOptions): Promise<boolean> {
    const nonce = offerNumbers(randomBytes(32));
    const handshake = new DialerHandshake({
      self,
      peer,
      key,
      nonce,
      instance: instance ?? randomBytes(16),
    });
    this.send(handshake.hello());
    const challenge = await this.receive();
    if (challenge === undefined) return false;
    this.send(handshake.challenged(challenge, NO_SESSION));
    const accept = await this.receive();
    if (accept === undefined) return false;
    handshake.accepted(accept);
    this.send(Buffer.alloc(0));
    this.beginNumbers();
    return true;
  }
}

export async function attacker(port: number): Promise<Attacker> {
  const connected = new Attacker(port);
  await connected.opened();
  return connected;
}
