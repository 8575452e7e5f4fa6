import { connect } from 'node:net';

/**
 * Whether a server listens on this Unix socket. That its file exists is not enough: `bind` creates the
 * file, and connections are refused until `listen`.
 */
export function acceptsConnections(path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect(path, () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT' || error.code === 'ECONNREFUSED') resolve(false);
      else reject(error);
    });
  });
}
