import { segments } from '../directory-tree.ts';

/** The name of the file system that holds the store `directory` alone. It is part of the format. */
export function fileSystemNameOf(directory: string): string {
  return `/${segments(directory).join('/')}`;
}

/** The Web Lock that a worker holds while it has the file system `name` open. */
export const fileSystemLockOf = (name: string): string => `@ds/storage ${name}`;
