/**
 * `cluster.ring()`: the rules of `@ds/raft/ring`, for a roster that consists of the cluster's voters
 * and a stored list of down members. Its epoch is the log index of the later change of the two.
 */
import type { Clock } from '@ds/clock';
import type { RaftNode } from '@ds/raft';
import { type CoordinationMachine, encodeCommand } from '@ds/raft/coordination';
import { CurrentRing } from '@ds/raft/ring';
import { DOWN_MEMBERS_KEY, decodeValue, encodeValue } from '../keys/value-format.ts';

export type { CurrentRing };

export interface MemberRingOptions {
  readonly node: Pick<RaftNode, 'readIndex' | 'status' | 'propose' | 'self'>;
  readonly machine: Pick<CoordinationMachine, 'lookup' | 'appliedIndex'>;
  readonly clock: Clock;
}

export function followRing({ node, machine, clock }: MemberRingOptions): CurrentRing {
  return new CurrentRing({
    node,
    clock,
    readRoster() {
      const { configuration, configurationIndex } = node.status();
      // An uncommitted change may be rolled back, and the list must be at least as recent.
      if (configurationIndex > machine.appliedIndex) return undefined;
      const record = machine.lookup(DOWN_MEMBERS_KEY);
      const down = record && decodeValue(record.value);
      return {
        epoch: Math.max(configurationIndex, record?.version ?? 0),
        nodes: configuration.voters,
        // Any client with a token can overwrite this key with an arbitrary value.
        down: Array.isArray(down) ? down : [],
      };
    },
    writeDown(down, signal) {
      const ifVersion = machine.lookup(DOWN_MEMBERS_KEY)?.version ?? 0;
      const put = {
        kind: 'put',
        key: DOWN_MEMBERS_KEY,
        value: encodeValue(down),
        ifVersion,
      } as const;
      return node.propose(encodeCommand(put), { signal });
    },
  });
}
