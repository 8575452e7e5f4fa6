/**
 * The clock by which the leader finds expired records.
 *
 * A deletion is final, so a leader whose wall clock is a year ahead for one second would empty the tables.
 * Therefore its time counts only as far as another voter's clock has confirmed it. A confirmed time
 * advances with the monotonic clock, which never jumps. When the wall clock runs ahead of that, it is either
 * wrong, or has been corrected, or the host was suspended. The leader then asks the voters again.
 *
 * A leader that can commit can reach another voter, unless it is the only one. That one trusts its own clock.
 *
 * Cost: one request to each voter when a member first leads, and more only while its clock is ahead.
 */
import type { Clock } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import type { RaftClient } from '../../clients/client.ts';
import { CODECS } from '../codec.ts';
import type { BackgroundParts } from '../service/leader-task.ts';

/** The service by which a member tells its wall clock's time, as JSON. */
export const TIME_SERVICE = 'time';

/** How far the leader's clock may be ahead of the confirmed time, so that ordinary skew delays nothing. */
const TOLERANCE_MS = 1_000;
const WARN_ABOVE_MS = 60_000;

export interface ExpiryClockParts extends BackgroundParts {
  readonly client: Pick<RaftClient, 'hold'>;
}

export function expiryClock({ node, clock, stopped, warn, client }: ExpiryClockParts): Clock {
  /** The confirmed time, less the monotonic time. */
  let confirmedOffsetMs = Number.NEGATIVE_INFINITY;
  const asked = new Set<NodeId>();
  const reported = new Set<NodeId>();

  async function ask(voter: NodeId): Promise<void> {
    const askedAtMs = clock.now();
    const request = { service: TIME_SERVICE, body: new Uint8Array(0), known: [] };
    // It rejects only if the member or its transport has closed.
    const answer = await client.hold(request, { server: voter, signal: stopped }).catch(() => {});
    if (answer === undefined) return;

    // A voter whose clock is ahead must not confirm a time that this member's clock has yet to reach.
    const theirMs = CODECS.json.decode(answer) as number;
    const agreedMs = Math.min(theirMs, clock.now());
    confirmedOffsetMs = Math.max(confirmedOffsetMs, agreedMs - clock.monotonic());

    if (askedAtMs - theirMs <= WARN_ABOVE_MS) reported.delete(voter);
    else if (!reported.has(voter)) {
      reported.add(voter);
      warn(
        `this member's clock is ${Math.round((askedAtMs - theirMs) / 1_000)} seconds ahead of that of '${voter}', and a record is deleted only once two clocks have passed its time; correct the wrong one`,
      );
    }
  }

  function now(): number {
    const [ownMs, monotonicMs] = [clock.now(), clock.monotonic()];
    const { voters, outgoing } = node.status().configuration;
    const others = [...voters, ...outgoing].filter((id) => id !== node.self);
    if (others.length === 0) return ownMs;

    // Both clocks may have been ahead, and been set back since.
    confirmedOffsetMs = Math.min(confirmedOffsetMs, ownMs - monotonicMs);
    const latestMs = confirmedOffsetMs + monotonicMs + TOLERANCE_MS;
    if (ownMs <= latestMs) return ownMs;

    for (const voter of others) {
      if (asked.has(voter)) continue;
      asked.add(voter);
      void ask(voter).finally(() => asked.delete(voter));
    }
    return latestMs;
  }

  return {
    now,
    monotonic: () => clock.monotonic(),
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
  };
}
