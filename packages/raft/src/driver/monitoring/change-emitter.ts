/**
 * Publishes changes of role, term, leader and configuration to listeners and diagnostics channels.
 */

import type { Unsubscribe } from '@ds/transport';
import { Listeners } from '@ds/transport/internal';
import type { Configuration } from '../../configuration/configuration.ts';
import type { RaftCore } from '../../core/core.ts';
import { diagnostics } from '../../diagnostics.ts';
import type { RaftRole, RaftStatus } from '../../interfaces/node.ts';

interface Seen {
  readonly role: RaftRole;
  readonly term: number;
  readonly leader: string | undefined;
}

export class ChangeEmitter {
  readonly #listeners: Listeners<[status: RaftStatus]> = new Listeners();
  readonly #node: string;
  readonly #status: () => RaftStatus;
  #seen: Seen | undefined;
  #configuration: Configuration | undefined;

  constructor(node: string, status: () => RaftStatus) {
    this.#node = node;
    this.#status = status;
  }

  add(listener: (status: RaftStatus) => void): Unsubscribe {
    return this.#listeners.add(listener);
  }

  /** Emits any change since the last call. Cheap if there is none. */
  update({ role, term, leader, configuration, configurationIndex }: RaftCore): void {
    const node = this.#node;
    if (configuration !== this.#configuration) {
      this.#configuration = configuration;
      if (diagnostics.members.hasSubscribers) {
        diagnostics.members.publish({ node, configuration, index: configurationIndex });
      }
    }
    const seen = this.#seen;
    if (term === seen?.term && role === seen.role && leader === seen.leader) return;
    this.#seen = { role, term, leader };
    if (diagnostics.change.hasSubscribers) diagnostics.change.publish({ node, role, term, leader });
    this.emit();
  }

  emit(): void {
    if (this.#listeners.size > 0) this.#listeners.emit(this.#status());
  }
}
