import { segments } from '../directory-tree.ts';

/** The name of the file system that holds the store `directory` alone. It is part of the format. */
export function fileSystemNameOf(directory: string): string {
  return `/${segments(directory).join('/')}`;
}
