/** The member layer beneath `openCluster`, on which kv-store runs with its own keys and protocols. */
export { type ChannelCall, LeaderChannel, type LeaderProtocol } from './core/leader-channel.ts';
export { Membership, type MembershipOptions } from './core/membership.ts';
export { type CoreOptions, type CoreParts, openCore } from './core/open-core.ts';
