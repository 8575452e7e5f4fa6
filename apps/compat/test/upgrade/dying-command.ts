/** `ds-cluster`, which is killed right after the step of a restore that `DIE_AFTER` names. */
import { runProgram } from '@ds/internal/command';
// @boundaries-ignore the kill points are private methods
import { MemberObjectsTarget } from '../../../../packages/cluster/src/operator/backup/restore-objects-target.ts';
// @boundaries-ignore the kill points are private methods
import { MemberRestoreTarget } from '../../../../packages/cluster/src/operator/backup/restore-stores-target.ts';
// @boundaries-ignore the kill points are private methods
import { explain } from '../../../../packages/cluster/src/operator/cli/exit-codes.ts';
// @boundaries-ignore the kill points are private methods
import { createProgram } from '../../../../packages/cluster/src/operator/cli/program.ts';
// @boundaries-ignore the kill points are private methods
import { Catalog } from '../../../../packages/cluster/src/stores/control-plane/catalog.ts';
// @boundaries-ignore the kill points are private methods
import { HeldStores } from '../../../../packages/cluster/src/stores/host/held-stores.ts';
// @boundaries-ignore the kill points are private methods
import { HostedObjects } from '../../../../packages/cluster/src/stores/host/hosted-objects.ts';
// @boundaries-ignore the kill points are private methods
import { KeyValueMachine } from '../../../../packages/raft/src/state-machine/kv-state-machine.ts';

const STEPS: Record<string, readonly [{ prototype: object }, method: string]> = {
  'loading the state': [KeyValueMachine, 'restore'],
  'finding a majority': [MemberRestoreTarget, 'list'],
  'marking a new store': [HeldStores, 'markIfHeld'],
  'creating a store': [Catalog, 'updateStore'],
  'creating all stores': [MemberRestoreTarget, 'begin'],
  'marking an object store': [HostedObjects, 'setRestoreMark'],
  'creating all object stores': [MemberObjectsTarget, 'begin'],
  'writing a page': [MemberRestoreTarget, 'write'],
  'writing objects': [MemberObjectsTarget, 'write'],
  'finishing an object store': [MemberObjectsTarget, 'finish'],
  'finishing a store': [MemberRestoreTarget, 'finish'],
};

if (process.env.DIE_AFTER) {
  const [{ prototype }, method] = STEPS[process.env.DIE_AFTER]!;
  const sound = Reflect.get(prototype, method);
  Reflect.set(prototype, method, async function (this: unknown, ...given: unknown[]) {
    await sound.apply(this, given);
    process.kill(process.pid, 'SIGKILL');
  });
}
void runProgram(createProgram(), explain);
