export { openGossip } from './driver.ts';
export { GossipError, type GossipErrorCode } from './errors.ts';
export type { Broadcast, Gossip, GossipStatus, Member, MemberChange } from './gossip.ts';
export type { MemberState, Metadata } from './member-record.ts';
export type { GossipOptions } from './options.ts';
export type { GossipPreset, GossipSettings } from './settings.ts';
