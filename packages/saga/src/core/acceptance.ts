/** What becomes of a start or a signal. */
import type { StreamWrite } from '@ds/journal';
import type { MessageAddress } from './inbox-cursor.ts';
import type { RunId } from './run-identity.ts';

/** What a handle refers to. */
export interface RunReference {
  readonly run: RunId;
  /** The key of the handle's signal. If the run passes that on, the handle goes with it. */
  readonly signalKey?: string | undefined;
  /** The same, for a signal in the inbox. */
  readonly follows?: MessageAddress | undefined;
}

/** A reference whose message may have to be looked up before its run is known. */
export interface StoredReference extends RunReference {
  /** The key or record id of that message, and whether the handle follows it to a later run. */
  readonly message?: { readonly id: string; readonly isFollowed: boolean } | undefined;
}

/** The run that a request has started or joined. */
export interface Accepted extends StoredReference {
  readonly isNew: boolean;
  /** False for a repeated request, for which nothing was appended. */
  readonly hasEvents: boolean;
}

/** See `ReceiptWrites` in run-contract.ts. */
export interface Receipt {
  readonly stream: string;
  writes(accepted: Accepted): readonly StreamWrite[];
}

/** The saga has refused a request. `cause` may be anything that a signal's `check` has thrown. */
export class Refusal extends Error {
  /** Whether the saga has ended, so that a successor might accept the request. */
  readonly hasEnded: boolean;

  constructor(cause: unknown, hasEnded: boolean) {
    super('the saga has refused the request', { cause });
    this.hasEnded = hasEnded;
  }
}
