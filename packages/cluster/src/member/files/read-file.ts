import { nodeFileSystem } from '@ds/storage/node';

/** Reads a small local file, such as a certificate. */
export function readFile(path: string): Uint8Array {
  const file = nodeFileSystem().open(path, { mode: 'read' });
  try {
    const bytes = new Uint8Array(file.size());
    file.read(0, bytes);
    return bytes;
  } finally {
    file.close();
  }
}
