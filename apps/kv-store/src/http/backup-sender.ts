/**
 * Streams a backup from a storage snapshot while the store keeps serving. The snapshot is released
 * when the client finishes or disconnects.
 */
import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Clock, sleep } from '@ds/clock';
import { KvError } from '../errors.ts';
import { writeBackup } from '../formats/backup-format.ts';
import type { KvNode } from '../node/kv-node.ts';

/** Each backup holds a few megabytes in memory and pins old entries on disk. */
const MAX_CONCURRENT = 4;
/** A client that reads nothing for this long is disconnected. */
const IDLE_TIMEOUT_MS = 60_000;

export class BackupSender {
  readonly #node: KvNode;
  readonly #clock: Clock;
  #inFlight = 0;

  constructor(node: KvNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  /** Resolves when the complete backup has been sent. */
  async send(response: ServerResponse): Promise<void> {
    if (this.#inFlight >= MAX_CONCURRENT) {
      const text = `${MAX_CONCURRENT} backups are already in progress; retry later`;
      throw new KvError('KV_OVERLOADED', text, { retryAfterMs: 1_000 });
    }
    this.#inFlight += 1;
    try {
      const snapshot = await this.#node.snapshot();
      try {
        const lines = writeBackup(snapshot, () => sleep(this.#clock, 0));
        response.setTimeout(IDLE_TIMEOUT_MS, () => response.destroy());
        response.writeHead(200, { 'Content-Type': 'application/x-ndjson' });
        if (response.req.method === 'HEAD') response.end();
        else await pipeline(Readable.from(lines, { objectMode: false }), response);
      } finally {
        snapshot.release();
      }
    } finally {
      this.#inFlight -= 1;
    }
  }
}
