/**
 * Decides what a member's state machine does with one committed entry. member-machine.ts then does it.
 *
 * An *effect* (state-machine/effect.ts) holds the changes that the leader's `execute` has made. It names
 * its *base*, the effect on whose result the leader ran the command. The *head* is the last effect that has
 * changed this member's state. Every member has the same head at the same entry, so all decide alike.
 */
import { RaftError } from '../../errors.ts';
import type { ApplyResult } from '../../interfaces/state-machine.ts';
import { refusalFrom } from '../../refusal.ts';
import { refused } from '../../state-machine/apply-entry.ts';
import {
  decodeEffect,
  type Effect,
  isEffect,
  isSameEffect,
  NO_EFFECT,
  VOID,
} from '../../state-machine/effect.ts';
import type { Lineage } from '../../state-machine/lineage.ts';

export interface EntryKinds {
  /** Whether this member was given `apply`, without which it cannot run a logged command. */
  readonly hasApply: boolean;
  /** False if the group's commands are arbitrary bytes, so that none may be taken for an effect. */
  readonly hasEffects: boolean;
}

export type EntryAction =
  | { readonly kind: 'apply-effect'; readonly effect: Effect }
  | { readonly kind: 'run-command' }
  /** The state stays as it is, and the proposer gets `result`. */
  | { readonly kind: 'answer'; readonly result: ApplyResult }
  /** The other members can apply the entry, but this one lacks `apply`. */
  | { readonly kind: 'pause' };

type Progress = Pick<Lineage, 'head' | 'isExecuting'>;

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

/** @throws {RaftError} `RAFT_FORMAT` if the entry is an effect of a later release. The node must stop. */
export function actionFor(command: Uint8Array, kinds: EntryKinds, progress: Progress): EntryAction {
  if (kinds.hasEffects && isEffect(command)) return actionForEffect(command, progress);

  // After the group's first effect, a command would change the state behind the leader's back.
  if (progress.isExecuting) {
    const text =
      'the group has moved to execute; propose through a member, and not through its node';
    return answer(refused(new TypeError(text)));
  }
  return { kind: kinds.hasApply ? 'run-command' : 'pause' };
}

function actionForEffect(command: Uint8Array, { head, isExecuting }: Progress): EntryAction {
  let effect: Effect;
  try {
    effect = decodeEffect(command);
  } catch (error) {
    // The other members can apply a later format, so refusing it would make this state differ. A group
    // that has no effects yet can only have logged a client's malformed command, which all refuse.
    if (error instanceof RaftError && isExecuting) throw error;
    return answer(refused(error));
  }

  // The leader computed it on a state that never came about. The safety of `execute` rests on this line.
  if (!isSameEffect(effect.base, head)) return answer({ ok: true, result: VOID });

  // `execute` has thrown.
  if (effect.isRefusal) return answer(refused(refusalFrom(decoder.decode(effect.outcome))));

  // `execute` has only read.
  const changesNothing = isSameEffect(effect.id, NO_EFFECT) && !effect.isDigest;
  if (changesNothing) return answer({ ok: true, result: effect.outcome });

  return { kind: 'apply-effect', effect };
}

function answer(result: ApplyResult): EntryAction {
  return { kind: 'answer', result };
}
