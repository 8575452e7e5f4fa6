/** One loopback address that leads to a PostgreSQL server, as a DNS name or a virtual IP does. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export interface Address {
  readonly port: number;
  /** The socket directory of the server that new connections reach. Open ones stay where they are. */
  folder: string;
  /**
   * Once a connection has carried this text to the server, it carries nothing more in either
   * direction, not even its end.
   */
  cutAfter: RegExp | undefined;
  /** The number of connections that were cut. */
  cuts: number;
  /** A connection that is made meanwhile is accepted, and never answered. */
  isSilent: boolean;
  /** Added to each direction. */
  delayMs: number;
  /** Cuts the open connections, as a lost machine does. */
  cutAll(): void;
  /** Breaks the open connections. */
  reset(): void;
  close(): void;
}

/** An address that closes with the test. */
export async function addressOf(
  node: { readonly folder: string },
  socket?: string,
): Promise<Address> {
  const address = await openAddress(node, socket);
  onTestFinished(address.close);
  return address;
}

/** @param socket the name of the socket in the folder, such as a pooler's */
export async function openAddress(
  { folder }: { readonly folder: string },
  socket = '.s.PGSQL.5432',
): Promise<Address> {
  const sockets: Socket[] = [];
  const cutters: (() => void)[] = [];
  const listener = createServer({ noDelay: true }, (near) => {
    if (address.isSilent) return void sockets.push(near.on('error', () => {}).resume());
    const far = connect(join(address.folder, socket));
    let isCut = false;
    cutters.push(() => (isCut = true));
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.push(from);
      from.on('error', () => {}).on('close', () => isCut || to.destroy());
      from.on('data', (chunk: Buffer) => {
        if (isCut) return;
        if (address.delayMs === 0) to.write(chunk);
        else setTimeout(() => to.write(chunk), address.delayMs);
        isCut = from === near && address.cutAfter?.test(chunk.toString('latin1')) === true;
        if (isCut) address.cuts += 1;
      });
    }
  }).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const address: Address = {
    port: (listener.address() as AddressInfo).port,
    folder,
    cutAfter: undefined,
    cuts: 0,
    isSilent: false,
    delayMs: 0,
    cutAll() {
      for (const cut of cutters.splice(0)) cut();
    },
    reset() {
      for (const socket of sockets.splice(0)) socket.destroy();
    },
    close() {
      listener.close();
      address.reset();
    },
  };
  return address;
}
