/** The state of one repair pass: its view, which nodes respond, and its report. */
import type { View } from '@ds/hashring';
import { problem } from '../diagnostics.ts';
import type { Context } from './context.ts';
import { MAX_NAMES, type Request, type Responses } from './protocol.ts';

/** What one repair pass found and did. */
export interface RepairReport {
  /** The chunks of live objects and running uploads. */
  readonly chunks: number;
  /** Copies that were missing or corrupt. */
  readonly damagedCopies: number;
  /** Copies that the pass wrote. */
  readonly createdCopies: number;
  /** Intact copies that the name node did not list, as after its restore, and now does. */
  readonly adoptedCopies?: number;
  /** Files of deleted objects, failed uploads and replaced copies. */
  readonly removedCopies: number;
  /** Chunks that still have fewer reachable copies than `replicas`. */
  readonly underReplicated: number;
  /** Copies that this pass found on nodes of weight 0. With none, those nodes can be removed. */
  readonly drainingCopies: number;
  /** Up to 1,000 keys of objects with a chunk that no node has intact. */
  readonly lost: readonly string[];
  /** Uploads that the pass abandoned after `uploadTimeoutMs`. */
  readonly expiredUploads: number;
  /** Deleted versions and failed uploads that wait for `retentionMs`, or for a node. */
  readonly pendingGarbage: number;
  /** Files that the name node knows nothing of. Only `removeOrphans` removes them. */
  readonly orphans: number;
  /** Nodes that failed a request, and were left out of the rest of the pass. */
  readonly unreachable: readonly string[];
}

type Tally = {
  -readonly [Name in keyof RepairReport]-?: RepairReport[Name] extends readonly string[]
    ? string[]
    : number;
};

export class RepairPass {
  readonly view: View;
  readonly signal: AbortSignal;
  /** Nodes that failed to store a copy, for example because they are full. */
  readonly unwritable: Set<string> = new Set();
  readonly report: Tally = {
    chunks: 0,
    damagedCopies: 0,
    createdCopies: 0,
    adoptedCopies: 0,
    removedCopies: 0,
    underReplicated: 0,
    drainingCopies: 0,
    lost: [],
    expiredUploads: 0,
    pendingGarbage: 0,
    orphans: 0,
    unreachable: [],
  };
  readonly #context: Context;

  constructor(context: Context, signal: AbortSignal) {
    this.#context = context;
    this.view = context.view();
    this.signal = signal;
  }

  responds(node: string): boolean {
    return !this.report.unreachable.includes(node);
  }

  /** Returns `undefined` if the node fails now, or has failed earlier in this pass. */
  async ask<R extends Request>(
    node: string,
    request: R,
  ): Promise<Responses[R['type']] | undefined> {
    if (!this.responds(node)) return undefined;
    const { peers } = this.#context;
    try {
      return await peers.call(node, request, this.signal);
    } catch (error) {
      this.signal.throwIfAborted();
      if (this.responds(node)) this.report.unreachable.push(node);
      problem.publish({ node: peers.self, error });
      return undefined;
    }
  }

  /** Removes copies or whole blobs from a node, and returns whether it confirmed. */
  async remove(node: string, names: readonly string[]): Promise<boolean> {
    for (let at = 0; at < names.length; at += MAX_NAMES) {
      const request = { type: 'remove', names: names.slice(at, at + MAX_NAMES) } as const;
      const response = await this.ask(node, request);
      if (response === undefined) return false;
      this.report.removedCopies += response.removed;
    }
    return true;
  }
}
