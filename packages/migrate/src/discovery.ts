/** Walks a directory tree and asks the converters for the old data in it. */
import { STAGING } from './atomic-replace.ts';
import type { Converter, Scan, ScannedDirectory, Unit } from './converter.ts';
import { child, type Host } from './host.ts';

/** A path that was not searched, and why. */
export interface SkippedPath {
  /** The directory, file or symbolic link. */
  readonly path: string;
  /** Why it was not searched, for display. */
  readonly reason: string;
}

export interface Tree {
  readonly directories: ScannedDirectory[];
  /** Directories with files of an interrupted migration. */
  readonly interrupted: string[];
  readonly skipped: SkippedPath[];
}

/** Lists `root` and the directories below it. Only an unreadable `root` is an error. */
export function walk(host: Host, root: string): Tree {
  const tree: Tree = { directories: [], interrupted: [], skipped: [] };
  const isOwn = (name: string): boolean => name.startsWith(STAGING);
  const visit = (path: string): void => {
    const { files, directories, links } = host.list(path);
    tree.directories.push({ path, files: files.filter((name) => !isOwn(name)) });
    if (files.some(isOwn) || directories.includes(STAGING)) tree.interrupted.push(path);
    for (const name of links)
      tree.skipped.push({ path: child(path, name), reason: 'symbolic link' });
    for (const name of directories.filter((each) => !isOwn(each))) {
      try {
        visit(child(path, name));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
        tree.skipped.push({ path: child(path, name), reason: 'permission denied' });
      }
    }
  };
  visit(root);
  return tree;
}

/** The units of all converters. Each converter sees only the files that are still unclaimed. */
export async function detect(converters: readonly Converter[], scan: Scan): Promise<Unit[]> {
  const units: Unit[] = [];
  const claimed = new Set<string>();
  for (const converter of converters) {
    const directories = scan.directories.map(({ path, files }) => ({
      path,
      files: files.filter((name) => !claimed.has(child(path, name))),
    }));
    for (const unit of await converter.detect({ ...scan, directories })) {
      units.push(unit);
      for (const { path, files } of unit.claims) {
        for (const name of files) claimed.add(child(path, name));
      }
    }
  }
  return units;
}
