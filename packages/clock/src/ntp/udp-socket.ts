/**
 * NTP over UDP. Each burst uses a new connected socket, so the kernel picks a fresh source port and
 * drops datagrams from other addresses. Node's modules are looked up at run time, which keeps them
 * out of browser bundles.
 */
import { builtinModule, orAborted, show } from '@ds/internal';
import type { Connect } from './connection.ts';
import { answers } from './packet.ts';

const NTP_PORT = 123;
const ADDRESS = /^(?:\[(?<ipv6>[\w:.%-]+)\]|(?<name>[\w.-]+))(?::(?<port>\d+))?$/;

/** @throws {RangeError} for an invalid address, {TypeError} on a host without UDP */
export function connectOverUdp(server: string): Connect {
  const { host, port } = parseAddress(server);
  const dgram = builtinModule<typeof import('node:dgram')>('node:dgram');
  const dns = builtinModule<typeof import('node:dns/promises')>('node:dns/promises');
  if (!dgram || !dns) throw new TypeError('ntpSource: this host has no UDP; pass request');

  return async (signal, onStray) => {
    const { address, family } = await orAborted(dns.lookup(host), signal);
    const socket = dgram.createSocket(family === 6 ? 'udp6' : 'udp4');
    // The socket has one operation in progress at a time, and an error belongs to that one.
    let fail: (error: Error) => void = () => {};
    let receive: (datagram: Uint8Array) => void = onStray;
    socket.on('error', (error) => fail(error));
    socket.on('message', (datagram) => receive(datagram));
    try {
      await new Promise<void>((resolve, reject) => {
        fail = reject;
        socket.connect(port, address, (error?: Error) => (error ? reject(error) : resolve()));
      });
    } catch (error) {
      socket.close();
      throw error;
    }
    return {
      request: (packet) =>
        new Promise((resolve, reject) => {
          fail = reject;
          // A late response to an earlier request must not end the wait for this one.
          receive = (datagram) => (answers(datagram, packet) ? resolve(datagram) : onStray());
          socket.send(packet, (error) => error && reject(error));
        }),
      close: () => void socket.close(),
    };
  };
}

function parseAddress(server: string): { host: string; port: number } {
  const parts = ADDRESS.exec(server)?.groups;
  const host = parts?.ipv6 ?? parts?.name;
  const port = Number(parts?.port ?? NTP_PORT);
  if (host !== undefined && port >= 1 && port <= 65_535) return { host, port };
  throw new RangeError(
    `ntpSource: a server must be 'host', 'host:port' or '[IPv6 address]:port', got ${show(server)}`,
  );
}
