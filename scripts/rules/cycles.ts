/**
 * Finds import cycles within a package: between files, and between the entries of any folder.
 * Imports of types alone do not count, because they are gone when the program runs.
 */
import { posix } from 'node:path';
import { importsOf } from './imports.ts';
import type { Fault, Source } from './sources.ts';

export function cycleFaults(sources: readonly Source[], countsTypes = false): Fault[] {
  const graph = new Map<string, Set<string>>();
  for (const source of sources) {
    for (const { specifier, typeOnly } of importsOf(source)) {
      if ((typeOnly && !countsTypes) || !specifier.startsWith('.')) continue;
      const imported = posix.join(posix.dirname(source.file), specifier);
      const [from, to] = siblingsOf(source.file, imported);
      graph.set(from, (graph.get(from) ?? new Set<string>()).add(to));
    }
  }
  return cyclesOf(graph).map((cycle) => `import cycle: ${cycle.join(' -> ')}`);
}

/** The two entries of the deepest folder that holds both files. So a cycle of files is one of these. */
function siblingsOf(first: string, second: string): [string, string] {
  const [a, b] = [first.split('/'), second.split('/')];
  const depth = a.findIndex((name, at) => name !== b[at]) + 1;
  return [a.slice(0, depth).join('/'), b.slice(0, depth).join('/')];
}

/** Depth-first search. Each edge back into the current path closes a cycle. */
function cyclesOf(graph: ReadonlyMap<string, ReadonlySet<string>>): string[][] {
  const cycles: string[][] = [];
  const finished = new Set<string>();
  const visit = (node: string, path: readonly string[]): void => {
    if (path.includes(node)) cycles.push([...path.slice(path.indexOf(node)), node]);
    else if (!finished.has(node)) {
      for (const next of graph.get(node) ?? []) visit(next, [...path, node]);
      finished.add(node);
    }
  };
  for (const node of graph.keys()) visit(node, []);
  return cycles;
}
