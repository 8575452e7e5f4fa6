/**
 * The client's half of operational transformation. No I/O.
 *
 *     committed history ... --> position --pending--> --buffer--> value
 *
 * A local edit applies to `value` immediately. At most one operation is `pending`: sent, and not
 * yet seen in the history. Later edits wait in the `buffer`. Every operation that the server
 * receives is therefore based on a revision that it knows, and it needs no state per client.
 *
 * Invariant: `value` is the document at `position`, with `pending` and then `buffer` applied. A
 * method that throws changes nothing.
 *
 * Sources: D. Nichols et al., "High-Latency, Low-Bandwidth Windowing in the Jupiter Collaboration
 * System", 1995; D. Wang et al., "Google Wave Operational Transformation", 2010, for the single
 * pending operation.
 */
import { deepCopy } from '@ds/internal';
import { type Commit, diverged, type Position, positionAfter } from './history.ts';
import { applied, type OtType } from './ot-type.ts';

export class ClientState<Value, Operation> {
  readonly type: OtType<Value, Operation>;
  position: Position;
  value: Value;
  /** It is rebased onto each commit that arrives, so it always applies to `position`. */
  pending: { readonly id: string; readonly operation: Operation } | undefined;
  /** At most one operation if the type can compose. */
  buffer: Operation[] = [];

  constructor(type: OtType<Value, Operation>, position: Position, value: Value) {
    this.type = type;
    this.position = position;
    this.value = value;
  }

  /** Whether the history contains every local edit. */
  get isSaved(): boolean {
    return this.pending === undefined && this.buffer.length === 0;
  }

  /** Applies a local edit. It never joins `pending`, which the server may have committed already. */
  edit(operation: Operation): void {
    const { type, buffer } = this;
    // A type may put parts of the operation into the value, which the caller can reach.
    const value = applied(type, this.value, deepCopy(operation));
    if (type.compose && buffer.length > 0) buffer[0] = type.compose(buffer[0]!, operation);
    else buffer.push(operation);
    this.value = value;
  }

  /** Makes the oldest buffered operation pending, if none is. Returns whether it did. */
  promote(id: string): boolean {
    if (this.pending !== undefined || this.buffer.length === 0) return false;
    this.pending = { id, operation: this.buffer.shift()! };
    return true;
  }

  /**
   * Takes the commit that follows `position`. Returns the resulting change to `value`, or undefined
   * for the client's own commit, which is its acknowledgement.
   */
  receive(commit: Commit): { readonly operation: Operation } | undefined {
    const position = positionAfter(this.position, commit.id);
    if (position.checksum !== commit.checksum) throw diverged(this.position.revision);
    if (commit.id === this.pending?.id) {
      this.position = position;
      this.pending = undefined;
      return undefined;
    }

    // The remote operation and each local one are concurrent, so each is transformed against the
    // other. The committed one is on the left, as it is when the server transforms `pending`.
    const { type } = this;
    let remote = JSON.parse(commit.operation) as Operation;
    const rebase = (local: Operation): Operation => {
      const rebased = type.transform(local, remote, 'right');
      remote = type.transform(remote, local, 'left');
      return rebased;
    };
    const pending = this.pending && {
      id: this.pending.id,
      operation: rebase(this.pending.operation),
    };
    const buffer = this.buffer.map(rebase);

    this.value = applied(type, this.value, remote);
    this.position = position;
    this.pending = pending;
    this.buffer = buffer;
    return { operation: remote };
  }
}
