/**
 * Gives keys with a TTL a limit of their own, beside that of locks, once every member can apply it.
 *
 * An older member has one limit for both. It would refuse a command that a later member accepts,
 * and their states would diverge. So the limits change at one log entry, which writes a key:
 *
 *  1. When the leader applies a key with a TTL, it asks every member, non-voters included.
 *  2. Members of this release answer. Earlier ones do not have the channel.
 *  3. Once all have answered the same round, the leader writes the key.
 *
 *     message: [isAnswer, round]
 *
 * Cost: at most one round per second of writes with a TTL, and none once the key exists.
 */
import type { Clock } from '@ds/clock';
import type { RaftNode } from '@ds/raft';
import {
  type CoordinationMachine,
  encodeCommand,
  type SecondAllowance,
} from '@ds/raft/coordination';
import type { Transport } from '@ds/transport';
import { keyOf, TTL_ALLOWANCE_KEY } from './value-format.ts';

export const TTL_ALLOWANCE: SecondAllowance<string> = {
  prefix: keyOf(''),
  enabledBy: TTL_ALLOWANCE_KEY,
};

export interface TtlAllowanceOptions {
  readonly node: Pick<RaftNode, 'self' | 'status' | 'propose'>;
  readonly machine: Pick<CoordinationMachine, 'lookup' | 'watch'>;
  readonly transport: Transport;
  readonly clock: Clock;
}

type Message = readonly [isAnswer: boolean, round: number];

const CHANNEL = 'ds:cluster/ttl-allowance';
const ROUND_INTERVAL_MS = 1_000;

/** Takes part in the protocol until the returned function is called. */
export function enableTtlAllowance(options: TtlAllowanceOptions): () => void {
  const { node, machine, transport, clock } = options;
  const channel = transport.channel(CHANNEL, decodeMessage);
  const answered = new Set<string>();
  let round = 0;
  let nextRoundMs = -Infinity;

  const countAnswer = (member: string): void => {
    answered.add(member);
    if (!node.status().members.every((id) => answered.has(id))) return;
    answered.clear();
    const command = encodeCommand({ kind: 'put', key: TTL_ALLOWANCE_KEY, value: '' });
    // If it fails, as after a change of leader, the next key with a TTL starts another round.
    node.propose(command).catch(() => {});
  };
  const startRound = (): void => {
    nextRoundMs = clock.monotonic() + ROUND_INTERVAL_MS;
    const { role, members } = node.status();
    if (role !== 'leader' || machine.lookup(TTL_ALLOWANCE_KEY) !== undefined) return;
    round += 1;
    answered.clear();
    for (const id of members) if (id !== node.self) channel.send(id, [false, round]);
    countAnswer(node.self);
  };

  channel.onMessage((from, [isAnswer, asked]) => {
    if (!isAnswer) channel.send(from, [true, asked]);
    else if (asked === round) countAnswer(from);
  });
  const unwatch = machine.watch((event) => {
    const hasTtl = event.type === 'put' && event.record.lease !== undefined;
    if (hasTtl && clock.monotonic() >= nextRoundMs && !channel.isClosed()) startRound();
  }, TTL_ALLOWANCE.prefix);
  return () => {
    unwatch();
    channel.close();
  };
}

function decodeMessage(plain: unknown): Message {
  const [isAnswer, round] = Array.isArray(plain) ? plain : [];
  if (typeof isAnswer === 'boolean' && Number.isSafeInteger(round)) return [isAnswer, round];
  throw new TypeError('malformed message about the allowance of keys with a TTL');
}
