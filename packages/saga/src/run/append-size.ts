/**
 * Keeps a run going after an append has exceeded the journal's size limit.
 *
 * From then on, each append has one request, result or transition. One that is too large alone fails, and
 * the others are unaffected. Transitions alternate with the others, so that requests cannot starve them.
 *
 *     whole ──▶ request-first ◀──▶ transition-first
 */
import type { Stepwise } from '../core/internal-transitions.ts';

export class AppendSize {
  mode: 'whole' | 'request-first' | 'transition-first' = 'whole';
  /** The step whose `catch` returned a result that did not fit in an append of its own. */
  oversizedCatch: { readonly step: string; readonly error: RangeError } | undefined;
  /** The version after which the next transition did not fit in an append of its own. */
  oversizedTransition: { readonly version: number; readonly error: RangeError } | undefined;

  /** How to make the transitions after `version`; undefined for all in one append. */
  stepwiseAfter(version: number): Stepwise | undefined {
    if (this.mode === 'whole') return undefined;
    const known = this.oversizedTransition;
    return { failure: known?.version === version ? known.error : undefined };
  }

  appended(hadRequest: boolean): void {
    if (this.mode !== 'whole') this.mode = hadRequest ? 'transition-first' : 'request-first';
    if (hadRequest) this.oversizedCatch = undefined;
  }
}
