import { connect, type Socket } from 'node:net';

/** Opens a TCP connection to a backend's address. Resolves with undefined if that fails. */
export function dial(address: string, timeoutMs: number): Promise<Socket | undefined> {
  const url = new URL(address);
  const socket = connect({
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: Number(url.port || (url.protocol === 'https:' ? 443 : 80)),
    allowHalfOpen: true,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: 60_000,
  });
  const timer = setTimeout(() => socket.destroy(), timeoutMs);
  return new Promise<Socket | undefined>((resolve) => {
    socket.on('error', () => socket.destroy());
    socket.once('connect', () => resolve(socket)).once('close', () => resolve(undefined));
  }).finally(() => clearTimeout(timer));
}
