/** What the test of a group that follows a ring takes from a release. */
export { openRaftMember } from '@ds/raft';
export { openRing } from '@ds/raft/ring';
