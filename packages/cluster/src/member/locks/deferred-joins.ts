/**
 * Lets a new waiter of a busy lock join the queue in the commit of the next hand-over. In a commit of
 * its own, its sync would delay that hand-over, although its turn is still far off.
 *
 * Invariants: proposals reach the node in call order, and none waits longer than `MAX_DELAY_MS`.
 */
import type { Clock, Timer } from '@ds/clock';
import type { RaftNode } from '@ds/raft';
import { decodeCommand } from '@ds/raft/internal';
import { lockOfTicket, nameOf, TICKET_PREFIX } from '../keys/value-format.ts';
import type { LockQueues } from './lock-queues.ts';

const MAX_DELAY_MS = 5;
/** The holder, its successor, and the waiter that the successor will hand the lock to. */
const MIN_QUEUE_LENGTH = 3;

/** Returns a view of `node` whose `propose` holds such a join back until the next other proposal. */
export function deferringJoins(node: RaftNode, queues: LockQueues, clock: Clock): RaftNode {
  let held: (() => void)[] = [];
  let timer: Timer | undefined;
  const flush = (): void => {
    timer?.cancel();
    timer = undefined;
    const joins = held;
    held = [];
    for (const join of joins) join();
  };
  const propose: RaftNode['propose'] = (command, options) => {
    if (queues.isEmpty || !joinsLongQueue(command, queues) || node.status().role !== 'leader') {
      if (held.length > 0) flush();
      return node.propose(command, options);
    }
    timer ??= clock.setTimer(MAX_DELAY_MS, flush);
    return new Promise((resolve) => held.push(() => resolve(node.propose(command, options))));
  };
  return withOverrides(node, { propose });
}

/** Returns a view of `node` in which some methods are replaced. */
export function withOverrides(node: RaftNode, overrides: Partial<RaftNode>): RaftNode {
  const { close = (options = {}) => node.close(options) } = overrides;
  return {
    self: node.self,
    get isOutOfSpace() {
      return node.isOutOfSpace === true;
    },
    propose: (command, options) => node.propose(command, options),
    readIndex: (options) => node.readIndex(options),
    registerSession: (options) => node.registerSession(options),
    status: () => node.status(),
    transferLeadership: (to, options) => node.transferLeadership(to, options),
    changeMembers: (changes, options) => node.changeMembers(changes, options),
    takeSnapshot: (options) => node.takeSnapshot(options),
    onChange: (listener) => node.onChange(listener),
    ...overrides,
    close,
    [Symbol.asyncDispose]: () => close(),
  };
}

function joinsLongQueue(bytes: Uint8Array, queues: LockQueues): boolean {
  const command = decodeCommand(bytes);
  if (command?.kind !== 'batch' || command.operations.length > 1) return false;
  const { type, key } = command.operations[0]!;
  if (type !== 'put' || key[0] !== TICKET_PREFIX.charCodeAt(0)) return false;
  return queues.lengthOf(lockOfTicket(nameOf(key))) >= MIN_QUEUE_LENGTH;
}
