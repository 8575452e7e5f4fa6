/**
 * An operator's changes of a chain's nodes. Each is one compare-and-set of the view, so it needs
 * the authority and no other node.
 *
 * Invariant: no change leaves a view without a member, or with fewer than `minNodes` nodes.
 */
import { orAborted } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { ChainNode } from './node.ts';
import { MAX_NODES } from './options.ts';
import { exclude, indexOf, nodesOf, type View } from './view.ts';

type Signal = AbortSignal | undefined;

export async function addNode(node: ChainNode, id: NodeId, signal: Signal): Promise<void> {
  const { clock, timeoutMs } = node.settings;
  const startedAt = clock.monotonic();
  const epoch = await editView(node, signal, (view) => {
    if (nodesOf(view).includes(id)) return undefined;
    if (nodesOf(view).length < MAX_NODES) return { ...view, standby: [...view.standby, id] };
    throw new RangeError(`a chain has at most ${MAX_NODES} nodes; remove one before ${id}`);
  });
  await awaitView(node, epoch, signal, (view) => {
    if (!nodesOf(view).includes(id)) {
      throw new KvError('KV_CONFLICT', `${id} was removed before it had joined`);
    }
    const silenceMs = Math.min(node.heartbeats.silenceMs(id), clock.monotonic() - startedAt);
    if (silenceMs <= timeoutMs) return indexOf(view, id) >= 0;
    const message = `${id} has been silent for ${timeoutMs} ms; it joins when it starts, unless cancelAddNode is called`;
    throw new KvError('KV_UNAVAILABLE', message);
  });
}

/** The commit point of an addition is the view that makes `id` a member. */
export async function cancelAddNode(node: ChainNode, id: NodeId, signal: Signal): Promise<boolean> {
  let isCancelled = false;
  const epoch = await editView(node, signal, (view) => {
    isCancelled = view.standby.includes(id);
    return isCancelled ? without(view, id, node.settings.minNodes) : undefined;
  });
  await awaitView(node, epoch, signal, () => true);
  return isCancelled;
}

export async function removeNode(node: ChainNode, id: NodeId, signal: Signal): Promise<void> {
  const epoch = await editView(node, signal, (view) =>
    nodesOf(view).includes(id) ? without(view, id, node.settings.minNodes) : undefined,
  );
  await awaitView(node, epoch, signal, (view) => view.revokedAt === 0);
}

function without(view: View, id: NodeId, minNodes: number): View {
  const next = exclude(view, id);
  if (nodesOf(next).length < minNodes) {
    throw new RangeError(
      `a chain must keep ${minNodes} nodes (minNodes); add a node before removing ${id}`,
    );
  }
  if (next.members.length > 0) return next;
  const message = `${id} is the only member; retry when another has joined, or call recoverView if it is lost`;
  throw new KvError('KV_UNAVAILABLE', message);
}

/** Applies `edit` to the authority's view, and resolves with the resulting epoch. */
async function editView(
  node: ChainNode,
  signal: Signal,
  edit: (view: View) => View | undefined,
): Promise<number> {
  const { authority } = node;
  for (;;) {
    node.checkUsable();
    signal?.throwIfAborted();
    const stored = await orAborted(authority.read(), signal);
    const next = stored && edit(stored.view);
    const result = next ? await orAborted(authority.replace(next, stored.version), signal) : stored;
    if (result) return result.view.epoch;
  }
}

/**
 * Waits until this node has read a view whose epoch is at least `epoch` and for which `isDone`
 * returns true. Throws `KV_UNAVAILABLE` if the authority does not answer for `timeoutMs`.
 */
export async function awaitView(
  node: ChainNode,
  epoch: number,
  signal: Signal,
  isDone: (view: View) => boolean,
): Promise<void> {
  void node.refresh();
  const { clock, timeoutMs } = node.settings;
  let endsAt = clock.monotonic() + timeoutMs;
  const holds = (): boolean => {
    node.checkOpen();
    if (node.view !== undefined && node.view.epoch >= epoch && isDone(node.view)) return true;
    if (node.lease.isValid()) endsAt = clock.monotonic() + timeoutMs;
    if (clock.monotonic() < endsAt) return false;
    const message = `the authority has not answered for ${timeoutMs} ms; the change continues when it does`;
    throw new KvError('KV_UNAVAILABLE', message, { cause: node.error });
  };
  await node.waiters.until(holds, { signal });
}
