import { availableParallelism, cpus } from 'node:os';

/** The hardware and the version of Node, which every published figure names. */
export function machine(): string {
  return `${cpus()[0]?.model.trim()}, ${availableParallelism()} cores, Node ${process.version}`;
}
