/**
 * Shows whether the owner of a claim lives, where it could not lock its file.
 *
 * Without the `flock` program, as in a distroless image, a process in another container cannot be
 * checked: its id means nothing outside its namespace. Such an owner therefore listens on a Unix
 * socket beside its claim. The kernel accepts a connection while the owner lives, even if that is
 * blocked or stopped, and refuses it once the owner has died. Nothing is ever sent.
 *
 * Only Linux has pid namespaces, so only there is this needed.
 */
import { accessSync, closeSync, openSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { basename, dirname } from 'node:path';
import { askHost, READ_PROC } from '../node-permissions.ts';

/** Listens at `path`, and returns the function that stops, or `null` if the host cannot listen. */
export function listenAt(path: string): (() => void) | null {
  return withShortPath(path, (short, release) => {
    const server = createServer((socket) => socket.destroy());
    // A failure to listen shows in `listening`, and a failure to accept harms nobody.
    server.on('error', () => {});
    // Without `exclusive`, a worker of `node:cluster` would have its primary listen.
    server.listen({ path: short, exclusive: true, writableAll: true }).unref();
    const stop = (): void => {
      // This also removes the socket's file, through the short path.
      server.close();
      release();
    };
    if (server.listening) return stop;
    stop();
    return null;
  });
}

/** Calls `onEnded` later, if nobody listens at `path`. Does not keep the process alive. */
export function probe(path: string, onEnded: () => void): void {
  withShortPath(path, (short, release) => {
    const socket = connect(short).unref();
    // The system call has been made, so the path is no longer needed.
    release();
    socket.on('connect', () => socket.destroy());
    // A process that ends by itself removes the file. Any other error proves nothing.
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED' || code === 'ENOENT') onEnded();
    });
  });
}

/**
 * The path of a socket may have only 108 bytes, so `use` gets one that leads through a descriptor of
 * the directory. Unless `use` throws, it must call `release`.
 */
function withShortPath<T>(path: string, use: (short: string, release: () => void) => T): T | null {
  if (process.platform !== 'linux') return null;
  return askHost(READ_PROC, () => {
    const descriptor = openSync(dirname(path), 'r');
    try {
      const directory = `/proc/self/fd/${descriptor}`;
      // Without /proc, every socket would seem to be missing.
      accessSync(directory);
      return use(`${directory}/${basename(path)}`, () => closeSync(descriptor));
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
  });
}
