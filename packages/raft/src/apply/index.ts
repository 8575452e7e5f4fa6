/**
 * Everything that a member does only because its log holds commands, or once did. Three kinds of log do:
 * a ring's, that of a group whose commands are bytes, and one that was written without `execute`.
 *
 * `execute` logs what a command has changed, so equal logs give equal states. `apply` logs the command,
 * and each member runs it with the code that it has at that time, so states can differ. This folder
 * detects and repairs that. To understand `execute`, skip it: for a group that has only ever had
 * effects, each of its checks passes immediately.
 *
 * A member uses it in two places:
 *
 * - Its state machine hashes what each command has changed, and gives that to `Outcomes`.
 * - The parts of its service ask `ApplyProtocol` whether it may use its state, and how it takes commands.
 */
export { ApplyProtocol, type LeaderRole } from './apply-protocol.ts';
export type { GuardedMachine, Pause } from './guarded-machine.ts';
export { watchNames } from './name-watch.ts';
export { hashPatches, NetChanges } from './outcome-hash.ts';
export { type Outcomes, openOutcomes } from './outcomes.ts';
export { digestAfter, digestStore } from './store-digest.ts';
