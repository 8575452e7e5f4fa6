/** The rules of a member's state machine. Whatever applies the cluster's log must use the same. */
import { isMaintenanceCommand } from '@ds/journal/internal';
import { applyJournal } from '@ds/journal/machine';
import type { CoreOptions } from '../../member/consensus/open-core.ts';
import { TTL_ALLOWANCE } from '../../member/keys/ttl-allowance.ts';
import { isRemedy } from './full-disk-remedies.ts';

export const MACHINE_OPTIONS: CoreOptions['machine'] = {
  apply: applyJournal,
  isCostly: isMaintenanceCommand,
  isDeletion: isRemedy,
  secondAllowance: TTL_ALLOWANCE,
};
