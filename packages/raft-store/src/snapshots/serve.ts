/** Takes snapshots for clients. A cut may outlast one request, so a repeated request joins the first. */
import type { Router } from '../coordinator/router.ts';
import { utf8 } from '../format/codec.ts';
import type { Reply } from '../format/messages.ts';
import { decodeSnapshotRequest, encodeJson } from '../format/snapshots.ts';
import { isTransient, messageOf } from '../waiting.ts';
import { takeSnapshot } from './take.ts';

export class SnapshotServer {
  readonly #router: Router;
  /** By id. */
  readonly #taking = new Map<string, Promise<Reply>>();
  /** The cuts run one at a time, so that a client cannot hold back the writers without a break. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(router: Router) {
    this.#router = router;
  }

  /** Never rejects. */
  async handle(body: Uint8Array): Promise<Reply> {
    try {
      const request = decodeSnapshotRequest(body);
      let taking = this.#taking.get(request.id);
      if (taking === undefined) {
        taking = this.#last
          .then(() => takeSnapshot(this.#router, request, this.#router.closed))
          .then((snapshot): Reply => ({ status: 'ok', leader: null, body: encodeJson(snapshot) }))
          .finally(() => this.#taking.delete(request.id));
        this.#taking.set(request.id, taking);
        this.#last = Promise.allSettled([taking]);
      }
      return await taking;
    } catch (error) {
      const status = isTransient(error) || this.#router.closed.aborted ? 'redirect' : 'rejected';
      return { status, leader: null, body: utf8(messageOf(error)) };
    }
  }
}
