/**
 * Writes a chunk through a pipeline, as in HDFS: the writer sends each piece once, to the nearest
 * node, and each node passes it on. When a node fails, the missing copies are written to others.
 *
 * Source: K. Shvachko et al., "The Hadoop Distributed File System", MSST 2010.
 */
import { crc32 } from '@ds/storage/internal';
import { problem } from '../diagnostics.ts';
import { ObjectsError } from '../errors.ts';
import { type Context, WINDOW_PIECES } from './context.ts';
import { describeFailures, failureOf } from './peers.ts';
import { distance, place, zoneOf } from './placement.ts';
import type { Failure, WriteRequest } from './protocol.ts';
import { copyName, randomId } from './records.ts';
import { isDurable } from './safety-rules.ts';

export interface Sent {
  /** The nodes that now have a durable copy. */
  readonly stored: string[];
  /**
   * The nodes that failed; empty only if all nodes have a copy. A node that comes after a failed
   * one in the pipeline is neither here nor in `stored`.
   */
  readonly failures: Failure[];
}

/**
 * Writes the first copies of a chunk, and returns their nodes.
 * @throws {ObjectsError} `OBJECTS_UNAVAILABLE` or `OBJECTS_FULL` if too few nodes store it
 */
export async function writeChunk(
  context: Context,
  chunk: string,
  data: Uint8Array,
  signal: AbortSignal,
): Promise<string[]> {
  const { peers, replicas } = context;
  const minReplicas = context.minReplicas();
  const view = context.view();
  const name = copyName(chunk, 0);
  const stored: string[] = [];
  const failures: Failure[] = [];
  const record = (sent: Sent): void => {
    stored.push(...sent.stored);
    failures.push(...sent.failures);
  };

  // First the healthy nodes, in pipelines, until there are enough copies or no candidates.
  const isFresh = (node: string): boolean =>
    peers.isHealthy(node) && !failures.some((failure) => failure.node === node);
  for (;;) {
    const nodes = place(view, chunk, replicas, isFresh, stored);
    if (nodes.length === 0) break;
    record(await sendCopies(context, nodes, name, data, signal));
  }

  // If the copies are still not enough, try the nodes that failed or seemed unhealthy, each
  // directly. Such a node may only be reconnecting, or be cut off from another replica but not from
  // this writer.
  const tried = new Set<string>();
  while (!isDurable(view, stored, minReplicas)) {
    const zones = stored.map((node) => zoneOf(view, node));
    const helps = (node: string): boolean =>
      !tried.has(node) && (stored.length < minReplicas || !zones.includes(zoneOf(view, node)));
    const nodes = place(view, chunk, Math.max(minReplicas, stored.length + 1), helps, stored);
    if (nodes.length === 0) throw tooFewCopies(stored, failures, minReplicas);
    for (const node of nodes) tried.add(node);
    const direct = nodes.map((node) => sendCopies(context, [node], name, data, signal, true));
    for (const sent of await Promise.all(direct)) record(sent);
  }
  return stored;
}

/** Sends one copy to each of `nodes`, through one pipeline. It stops at the first failure. */
export async function sendCopies(
  context: Context,
  nodes: readonly string[],
  name: string,
  data: Uint8Array,
  signal: AbortSignal,
  isLastResort = false,
): Promise<Sent> {
  const { peers, pieceBytes } = context;
  const view = context.view();
  const [head, ...forward] = nodes.toSorted(
    (a, b) => distance(view, peers.self, a) - distance(view, peers.self, b),
  );
  const transfer = randomId(context.random);
  const stored = new Set<string>();
  const failures: Failure[] = [];
  let next = 0;
  const sendPieces = async (): Promise<void> => {
    while (next < data.length && failures.length === 0) {
      const offset = next;
      next += pieceBytes;
      const piece = data.subarray(offset, offset + pieceBytes);
      const request: WriteRequest = {
        type: 'write',
        name,
        transfer,
        size: data.length,
        offset,
        data: piece,
        crc: crc32(piece),
        forward,
      };
      try {
        const response = await peers.call(head!, request, signal, isLastResort);
        for (const node of response.stored) stored.add(node);
        failures.push(...response.failures.filter(({ node }) => nodes.includes(node)));
      } catch (error) {
        failures.push(failureOf(head!, error));
      }
    }
  };
  await Promise.all(Array.from({ length: WINDOW_PIECES }, sendPieces));
  signal.throwIfAborted();

  // A node that restarted between two pieces reports no failure, and never completes its copy.
  const incomplete = failures.length === 0 ? nodes.filter((node) => !stored.has(node)) : [];
  for (const node of incomplete) {
    failures.push({ node, code: 'OBJECTS_UNAVAILABLE', message: 'the transfer was interrupted' });
  }
  for (const { node, code } of failures) if (code === 'REQUEST_TIMED_OUT') peers.suspect(node);
  if (failures.length > 0 && problem.hasSubscribers) {
    const message = `cannot write ${name} (${describeFailures(failures)})`;
    problem.publish({ node: peers.self, error: new ObjectsError('OBJECTS_UNAVAILABLE', message) });
  }
  return { stored: nodes.filter((node) => stored.has(node)), failures };
}

function tooFewCopies(stored: string[], failures: Failure[], minReplicas: number): ObjectsError {
  const isFull = failures.some(({ code }) => code === 'STORAGE_FULL');
  const causes = describeFailures(failures) || 'the view has too few nodes';
  const message =
    `a chunk reached ${stored.length} nodes, and needs ${minReplicas} (minReplicas) that are not ` +
    `all in one zone (${causes}); nothing was stored`;
  return new ObjectsError(isFull ? 'OBJECTS_FULL' : 'OBJECTS_UNAVAILABLE', message);
}
