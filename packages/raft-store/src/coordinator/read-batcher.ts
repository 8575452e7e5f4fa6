/** Sends the reads that one process makes of a shard as one request per round (rounds.ts). */
import { InFlightMap } from '@ds/internal';
import { Decoder, encode, NOTHING } from '../format/codec.ts';
import type { Key } from '../format/keys.ts';
import {
  type Finding,
  type Level,
  type Progress,
  readFinding,
  readProgress,
  type ScanRequest,
  writeReadRequest,
} from '../format/messages.ts';
import type { Round, Rounds, Sender } from './rounds.ts';
import {
  type LinkParts,
  PermissionDenied,
  type ShardLink,
  ShardRemoved,
  TIMEOUT_MS,
} from './shard-link.ts';

type Target = Key | ScanRequest;

interface Pending {
  readonly target: Target;
  readonly resolve: (finding: Finding) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * How long a replica waits for a lock if the request has several reads. It is short, because one
 * locked key delays them all. A read that is still blocked is then repeated alone.
 */
const SHARED_WAIT_MS = 25;
const SOLE_WAIT_MS = 1_000;
/** Small enough for a transport with the lowest allowed limit on the size of a message. */
const MAX_REQUEST_BYTES = 12_000;
const UNSEEN: Progress = { epoch: 0, position: 0 };
const STALE: Finding = {
  type: 'stale',
  stored: NOTHING,
  rows: [],
  last: '',
  sequence: 0,
  nowMs: 0,
};

export class ReadBatcher implements Sender {
  readonly #parts: LinkParts;
  readonly #link: ShardLink;
  readonly #rounds: Rounds;
  readonly #gathered = new InFlightMap<Level, Pending[]>();
  #inFlight = 0;

  constructor(parts: LinkParts, link: ShardLink, rounds: Rounds) {
    this.#rounds = rounds;
    this.#parts = parts;
    this.#link = link;
  }

  read(target: Target, level: Level): Promise<Finding> {
    return new Promise((resolve, reject) => {
      if (this.#gathered.size === 0) this.#rounds.request(this);
      const gathered = this.#gathered.get(level);
      if (gathered) gathered.push({ target, resolve, reject });
      else this.#gathered.set(level, [{ target, resolve, reject }]);
    });
  }

  /** Sends one read in a request of its own. Used if it has a bookmark, or its key is locked. */
  async readAlone(
    target: Target,
    level: Level,
    seen: Progress = UNSEEN,
  ): Promise<{ finding: Finding; progress: Progress }> {
    const { findings, progress } = await this.#request([target], level, seen);
    return { finding: findings[0]!, progress };
  }

  flush(round: Round): void {
    for (const [level, gathered] of this.#gathered) {
      let start = 0;
      let bytes = 0;
      for (const [position, { target }] of gathered.entries()) {
        bytes += 24 + (typeof target === 'string' ? target : target.lower + target.upper).length;
        if (bytes < MAX_REQUEST_BYTES) continue;
        void this.#send(gathered.slice(start, position + 1), level, round);
        start = position + 1;
        bytes = 0;
      }
      if (start < gathered.length) void this.#send(gathered.slice(start), level, round);
    }
    this.#gathered.clear();
  }

  /** A reply holds only as many results as fit in one message, so this asks again for the rest. */
  async #send(batch: Pending[], level: Level, round: Round): Promise<void> {
    let left = batch;
    // A round does not wait for a shard that has not answered an earlier one.
    const isCounted = this.#inFlight++ === 0;
    if (isCounted) round.inFlight += 1;
    try {
      while (left.length > 0) {
        const targets = left.map(({ target }) => target);
        const { findings } = await this.#request(targets, level, UNSEEN);
        for (let at = 0; at < findings.length; at += 1) left[at]!.resolve(findings[at]!);
        left = left.slice(findings.length);
      }
    } catch (error) {
      // If the token may not read one key, the whole request is denied. Repeat each read alone, so
      // that the allowed ones succeed.
      const mustSplit = error instanceof PermissionDenied && left.length > 1;
      for (const { target, resolve, reject } of left) {
        if (mustSplit)
          this.readAlone(target, level).then(({ finding }) => resolve(finding), reject);
        else reject(error);
      }
    }
    this.#inFlight -= 1;
    if (isCounted) this.#rounds.returned(round);
  }

  async #request(targets: readonly Target[], level: Level, seen: Progress) {
    const { network, clock } = this.#parts;
    const waitMs = targets.length === 1 ? SOLE_WAIT_MS : SHARED_WAIT_MS;
    const body = encode(writeReadRequest, {
      level,
      seen,
      waitMs,
      maxBytes: network.maxBytes,
      targets,
    });
    try {
      const deadlineMs = clock.monotonic() + TIMEOUT_MS;
      const isWeak = level === 'stale' || level === 'session';
      const nearby = isWeak ? await this.#link.requestNearby('read', body) : undefined;
      const input = new Decoder(
        nearby ??
          (await this.#link.request(
            'read',
            body,
            deadlineMs,
            level !== 'leader',
            level === 'stale',
          )),
      );
      const progress = readProgress(input);
      const nowMs = input.integer();
      const findings = [readFinding(input, nowMs)];
      while (input.remaining > 0) findings.push(readFinding(input, nowMs));
      return { findings, progress };
    } catch (error) {
      if (!(error instanceof ShardRemoved)) throw error;
      return { findings: targets.map(() => STALE), progress: UNSEEN };
    }
  }
}
