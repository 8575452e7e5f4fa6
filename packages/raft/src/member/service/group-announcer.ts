/**
 * Tells clients the group's members and its leader (clients/follow-group.ts). A client's request is held
 * until this member knows a later committed configuration, or the leader of a later term.
 */
import { encodeGroupNews, type KnownGroup } from '../../clients/follow-group.ts';
import { announcementOf } from '../../clients/member-list.ts';
import type { RaftNodeHandle } from '../../node/open-node.ts';
import type { HeldRequests } from '../queries/held-requests.ts';

export class GroupAnnouncer {
  readonly #node: RaftNodeHandle;
  readonly #held: HeldRequests;
  /** The values at the last `update`. */
  #index = -1;
  #term = 0;

  constructor(node: RaftNodeHandle, held: HeldRequests) {
    this.#node = node;
    this.#held = held;
  }

  /** Call it when the node has changed, and when entries have been applied. */
  update(): void {
    const index = this.#committedIndex;
    const term = this.#leaderTerm;
    if (index === this.#index && term === this.#term) return;
    this.#index = index;
    this.#term = term;
    this.#held.checkSoon();
  }

  /** Resolves with no bytes if there is no news. */
  async next([nextIndex, term]: KnownGroup, signal: AbortSignal): Promise<Uint8Array> {
    const hasNews = (): boolean => this.#committedIndex >= nextIndex || this.#leaderTerm > term;
    if (!hasNews()) await this.#held.hold(hasNews, signal)?.ended;
    if (!hasNews()) return new Uint8Array(0);

    const status = this.#node.status();
    const { leader } = status;
    return encodeGroupNews({ announcement: announcementOf(status), leader, term: status.term });
  }

  /** The index of the latest configuration, or -1 if that is not committed or names no group. */
  get #committedIndex(): number {
    const { configuration, configurationIndex, commitIndex } = this.#node.core;
    return configuration.group > 0 && configurationIndex <= commitIndex ? configurationIndex : -1;
  }

  /** The current term, or 0 while its leader or the group is unknown. */
  get #leaderTerm(): number {
    const { configuration, leader, term } = this.#node.core;
    return configuration.group > 0 && leader !== undefined ? term : 0;
  }
}
