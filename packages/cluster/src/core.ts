/** The member layer beneath `openCluster`, on which kv-store runs with its own keys and protocols. */
export {
  type ChannelCall,
  LeaderChannel,
  type LeaderProtocol,
} from './member/consensus/leader-channel.ts';
export { type CoreOptions, type CoreParts, openCore } from './member/consensus/open-core.ts';
export { Membership, type MembershipOptions } from './member/consensus/reconfiguration.ts';
