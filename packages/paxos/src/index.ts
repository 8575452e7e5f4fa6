export { type Bully, type BullyOptions, type BullyStatus, openBully } from './bully.ts';
export { PaxosError, type PaxosErrorCode } from './errors.ts';
export {
  type ForceNewInstallationOptions,
  forceNewInstallation,
} from './force-new-installation.ts';
export type { PaxosStatus } from './member/member.ts';
export {
  openPaxosKv,
  type PaxosKv,
  type PaxosKvOptions,
  type PaxosKvStatus,
} from './multi/paxos-kv.ts';
export type { ElectionOptions, GroupOptions, PaxosOptions } from './options.ts';
export { openPaxos, type Paxos, type PaxosCallOptions } from './registers/registers.ts';
