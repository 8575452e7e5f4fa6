/**
 * The view of a chain and the rules that change it. Pure.
 *
 * The authority holds the view under one key. Every change is a compare-and-set that increments the
 * epoch, so one epoch names one view. Members keep their order, and a new one enters at the tail.
 *
 * Invariant: a view has at least one member, and each member's disk holds every committed entry.
 */
import {
  argument,
  arrayOf,
  checkOptions,
  type Fields,
  integer,
  number,
  object,
  required,
  text,
  word,
} from '@ds/internal';
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';

export interface Member {
  readonly id: NodeId;
  /** Names the disk. Empty until an initial member has started. */
  readonly replica: string;
  /** Names the process, so that every restart starts an epoch. */
  readonly incarnation: string;
  /** The longest that one of its leases lasts, in real time. */
  readonly leaseMs: number;
}

export interface View {
  readonly cluster: string;
  /** Distinguishes this chain from an earlier one of the same name. */
  readonly chain: string;
  readonly epoch: number;
  /** Head first. Each has every committed entry. */
  readonly members: readonly Member[];
  /** Nodes that should be members and are not. */
  readonly standby: readonly NodeId[];
  /** The standby node that the tail is feeding. */
  readonly joining: Member | undefined;
  /**
   * Members whose removal left fewer than `minNodes`. Nothing has committed since, so they still
   * have every committed entry, and one can replace the last member if that loses its disk.
   */
  readonly reserve: readonly Member[];
  /**
   * The epoch in which members were last removed, while their read leases may still be valid.
   * Otherwise 0. No write commits while it is set.
   */
  readonly revokedAt: number;
  /** The longest of those leases. */
  readonly revokedMs: number;
}

/** JSON omits `joining` when it is undefined. */
type StoredFields = Omit<View, 'joining'> & { readonly joining?: Member };

const FORMAT = 'ds.chain/1';
const id = word(128);
const MEMBER: Fields<Member> = {
  id: required(id),
  replica: required(text),
  incarnation: required(text),
  leaseMs: required(number(0)),
};
const member = object<Member>('a member');
const VIEW: Fields<StoredFields> = {
  cluster: required(id),
  chain: required(id),
  epoch: required(integer(1)),
  members: required(arrayOf(member)),
  standby: required(arrayOf(id)),
  joining: member,
  reserve: required(arrayOf(member)),
  revokedAt: required(integer(0)),
  revokedMs: required(number(0)),
};

export function encodeView(view: View): string {
  return JSON.stringify({ format: FORMAT, ...view });
}

/** @throws {KvError} `KV_REJECTED` for anything but a view of `cluster` in this format */
export function decodeView(bytes: Uint8Array, cluster: string): View {
  try {
    const { format, ...fields } = JSON.parse(
      new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes),
    );
    if (format !== FORMAT) throw new RangeError(`its format is ${format}, not ${FORMAT}`);
    const view = checkOptions<StoredFields>('the view', fields, VIEW) as View;
    for (const each of [view.members, view.reserve, view.joining ?? []].flat()) decodeMember(each);
    if (view.cluster !== cluster) throw new RangeError(`it belongs to cluster ${view.cluster}`);
    const ids = nodesOf(view);
    if (view.members.length === 0 || new Set(ids).size < ids.length) {
      throw new RangeError('it has no member, or lists a node twice');
    }
    return view;
  } catch (cause) {
    const message = `the authority holds no view of cluster ${cluster}: ${(cause as Error).message}; check viewKey and this node's version`;
    throw new KvError('KV_REJECTED', message, { cause });
  }
}

export function decodeMember(plain: Member): Member {
  return checkOptions('a member', argument('a member', plain, member), MEMBER);
}

/** Whether two views give the same processes the same places. */
export function isSameView(a: View, b: View): boolean {
  const places = ({ members, joining }: View): string =>
    `${members.map(({ incarnation }) => incarnation)}/${joining?.incarnation}`;
  return places(a) === places(b);
}

/** The nodes of a view as the log's configuration, from which a lost view can be rebuilt. */
export function encodeNodes(view: View): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(nodesOf(view).sort()));
}

export function decodeNodes(bytes: Uint8Array): readonly NodeId[] {
  const nodes = JSON.parse(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes));
  return argument('the nodes in the log', nodes, arrayOf(id));
}

export function initialView(cluster: string, chain: string, nodes: readonly NodeId[]): View {
  const members = nodes.map((id) => ({ id, replica: '', incarnation: '', leaseMs: 0 }));
  const rest = { standby: [], joining: undefined, reserve: [], revokedAt: 0, revokedMs: 0 };
  return { cluster, chain, epoch: 0, members, ...rest };
}

/** Members and standby nodes. */
export function nodesOf(view: View): NodeId[] {
  return [...view.members.map(({ id }) => id), ...view.standby];
}

export function indexOf(view: View | undefined, node: NodeId): number {
  return view?.members.findIndex(({ id }) => id === node) ?? -1;
}

/** Records a member's current process. */
export function register(view: View, self: Member): View {
  const members = view.members.map((member) =>
    member.id === self.id ? { ...self, leaseMs: Math.max(self.leaseMs, member.leaseMs) } : member,
  );
  return { ...view, members };
}

/** Moves members to standby, and revokes their leases. */
export function demote(view: View, nodes: readonly NodeId[]): View {
  const removed = view.members.filter(({ id }) => nodes.includes(id));
  return {
    ...view,
    members: view.members.filter((member) => !removed.includes(member)),
    standby: [...view.standby, ...removed.map(({ id }) => id)],
    revokedAt: view.epoch + 1,
    revokedMs: Math.max(view.revokedMs, ...removed.map(({ leaseMs }) => leaseMs)),
  };
}

/** Removes a member that lost data. A reserve replaces the last member, which otherwise stays. */
export function discard(view: View, node: NodeId): View | undefined {
  const next = demote(view, [node]);
  if (next.members.length > 0) return next;
  const [heir, ...reserve] = view.reserve;
  if (heir === undefined) return undefined;
  const standby = next.standby.filter((id) => id !== heir.id);
  return { ...next, members: [heir], standby, reserve, joining: undefined };
}

/** Removes failed members, if enough nodes respond to restore a chain of `minNodes`. */
export function evict(
  view: View,
  hasFailed: (node: NodeId) => boolean,
  minNodes: number,
): View | undefined {
  const failed = view.members.filter(({ id }) => hasFailed(id));
  if (failed.length === 0 || failed.length === view.members.length) return undefined;
  if (nodesOf(view).filter((id) => !hasFailed(id)).length < minNodes) return undefined;
  const next = demote(
    view,
    failed.map(({ id }) => id),
  );
  if (next.members.length >= minNodes) return next;
  const earlier = view.reserve.filter(({ id }) => indexOf(view, id) < 0);
  return { ...next, reserve: [...earlier, ...failed] };
}

/** Makes the joining node the tail. */
export function promote(view: View, joining: Member, minNodes: number): View {
  const members = [...view.members, joining];
  return {
    ...view,
    members,
    standby: view.standby.filter((id) => id !== joining.id),
    joining: undefined,
    reserve: members.length < minNodes ? view.reserve.filter(({ id }) => id !== joining.id) : [],
  };
}

/** Removes a node from every list. */
export function exclude(view: View, node: NodeId): View {
  const next = indexOf(view, node) < 0 ? view : demote(view, [node]);
  return {
    ...next,
    standby: next.standby.filter((id) => id !== node),
    joining: next.joining?.id === node ? undefined : next.joining,
    reserve: next.reserve.filter(({ id }) => id !== node),
  };
}
