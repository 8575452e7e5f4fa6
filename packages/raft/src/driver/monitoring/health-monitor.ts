/**
 * Looks now and then whether a member waits for something that a person may have to mend, and says
 * so: callers wait without a word, for as long as they like.
 *
 * Cost: one timer. What lasts shorter than the patience is nobody's business.
 */
import type { Clock, Timer } from '@ds/clock';
import type { RaftCore } from '../../core/core.ts';
import { contradicted } from '../../errors.ts';
import { memberInfo } from '../../members/configuration.ts';
import type { ResolvedOptions } from '../../node/options.ts';
import type { AddressBook } from '../discovery/address-book.ts';
import type { PeerIdentity } from '../identity/peer-identity.ts';
import type { OperatorAlerts } from './alerts.ts';

export interface HealthMonitorOptions {
  readonly options: Pick<ResolvedOptions, 'self' | 'members' | 'transport'>;
  readonly clock: Clock;
  readonly core: RaftCore;
  readonly alerts: OperatorAlerts;
  /** The sync of the log that is under way. */
  readonly syncing: () => Promise<void> | undefined;
  readonly identity: PeerIdentity;
  readonly addresses: AddressBook;
  /** Whether there is no room to write. */
  readonly isDiskFull: () => boolean;
  /** Has somebody else lead, if there is anybody. */
  readonly transferLeadership: () => void;
  /** The disk takes nothing in, so those who wait for it are told. */
  readonly abandonProposals: () => void;
}

const CHECK_INTERVAL_MS = 1_000;
/** Longer than an election or a sync takes where all is well. */
const ALERT_AFTER_MS = 10_000;
const ALERT_AFTER_TEXT = `${ALERT_AFTER_MS / 1_000} seconds`;

export class HealthMonitor {
  readonly #context: HealthMonitorOptions;
  #timer: Timer | undefined;
  #lastCheckMs: number;
  /** When a leader was known last, or the node opened. */
  #lastLeaderMs: number;
  #sync: { readonly sync: Promise<void> | undefined; readonly sinceMs: number };
  /** Learners that nobody has met yet. */
  #unseenLearners = { names: '', sinceMs: 0 };

  constructor(context: HealthMonitorOptions) {
    this.#context = context;
    this.#lastLeaderMs = context.clock.monotonic();
    this.#lastCheckMs = this.#lastLeaderMs;
    this.#sync = { sync: undefined, sinceMs: this.#lastLeaderMs };
    this.#scheduleCheck();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #scheduleCheck(): void {
    this.#timer = this.#context.clock.setTimer(CHECK_INTERVAL_MS, () => {
      this.#scheduleCheck();
      this.#check();
      this.#context.addresses.checkConnections();
    });
  }

  #check(): void {
    const { clock, core, alerts, syncing, isDiskFull, transferLeadership, abandonProposals } =
      this.#context;
    const nowMs = clock.monotonic();
    // Nobody is to blame for the time in which this process stood still.
    if (nowMs - this.#lastCheckMs >= ALERT_AFTER_MS / 2) this.#resetTimers(nowMs);
    this.#lastCheckMs = nowMs;
    const sync = syncing();
    if (sync === undefined || sync !== this.#sync.sync) this.#sync = { sync, sinceMs: nowMs };
    if (nowMs - this.#sync.sinceMs >= ALERT_AFTER_MS) {
      alerts.raise(' disk', `the disk of the log has not answered for ${ALERT_AFTER_TEXT}`);
      abandonProposals();
    } else alerts.clear(' disk');
    if (isDiskFull()) {
      transferLeadership();
      abandonProposals();
    }
    if (core.leader !== undefined) this.#lastLeaderMs = nowMs;
    if (nowMs - this.#lastLeaderMs >= ALERT_AFTER_MS)
      alerts.raise(' leader', this.#noLeaderMessage());
    else alerts.clear(' leader');
    this.#checkLearners(nowMs);
    const { contradictedBy: other } = core;
    if (other !== undefined) alerts.raise(' contradiction', contradicted(other).message);
  }

  #resetTimers(nowMs: number): void {
    this.#lastLeaderMs = nowMs;
    this.#sync = { ...this.#sync, sinceMs: nowMs };
    this.#unseenLearners = { ...this.#unseenLearners, sinceMs: nowMs };
  }

  /** Whoever adds a member waits for it without a word, also under a name that nobody has. */
  #checkLearners(nowMs: number): void {
    const { core, alerts } = this.#context;
    const { configuration } = core;
    const unseen = configuration.learners.filter((id) => memberInfo(configuration, id).disk === 0);
    const names = unseen.join(', ');
    if (names !== this.#unseenLearners.names) this.#unseenLearners = { names, sinceMs: nowMs };
    if (names === '' || nowMs - this.#unseenLearners.sinceMs < ALERT_AFTER_MS) {
      alerts.clear(' learners');
      return;
    }
    const text = `no word for ${ALERT_AFTER_TEXT} from whom the group has added: ${names}`;
    alerts.raise(' learners', `${text}; start it under that name, or remove it`);
  }

  #noLeaderMessage(): string {
    const { options, core, identity } = this.#context;
    const { self, members, transport } = options;
    const { voters } = core.configuration;
    const connected = [...transport.peers()].sort().join(', ') || 'nobody';
    if (voters.length > 0 && !core.status().members.includes(self)) {
      return `'${self}' is no member of its group any more: it can be stopped`;
    }
    if (identity.removedBy.size > 0) {
      const who = [...identity.removedBy].sort().join(', ');
      return `'${self}' was removed while it was away, as is known to ${who}: it can be stopped`;
    }
    const lost = voters.filter((id) => identity.replacedDisks.has(id));
    if (lost.length > 0 && lost.length * 2 >= voters.length) {
      return (
        `no leader for ${ALERT_AFTER_TEXT}, and none to come: ${lost.join(', ')} came back with other ` +
        `disks, and the rest is no majority of ${voters.join(', ')}; bring the old disks back; ` +
        `or, if they are lost for good, stop '${self}', have it continue alone, and start it ` +
        'again as before: then those join it'
      );
    }
    if (voters.length > 0) {
      const { missing } = core;
      const lacks = `; this one cannot lead, since it lacks entry ${missing?.index}, acknowledged`;
      return (
        `no leader for ${ALERT_AFTER_TEXT}, so writes and reads wait: a majority of ${voters.join(', ')} ` +
        `has to be up and connected; connected now: ${connected}${missing ? lacks : ''}`
      );
    }
    if (members.length === 0) {
      const wanted = `waits until a leader adds '${self}' with changeMembers`;
      return `no data yet: ${wanted}; connected now: ${connected}`;
    }
    return (
      `no data yet: a new group begins when all of ${members.join(', ')} are up and have none; ` +
      `where one has data, have it add '${self}', or start it again with this list; ` +
      `connected now: ${connected}`
    );
  }
}
