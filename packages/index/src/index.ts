export { type CommitOptions, commit } from './commit.ts';
export { IndexError, type IndexErrorCode, type IndexErrorOptions } from './errors.ts';
export { type FollowJournalOptions, followJournal } from './follow/follow-journal.ts';
export { type FollowKvOptions, followKv } from './follow/follow-kv.ts';
export {
  type ChangeFeedSource,
  type FollowStoreOptions,
  followStore,
} from './follow/follow-store.ts';
export type { FollowerOptions, RevisionOptions } from './follow/follower.ts';
export { dropIndex, type Index, type IndexChange, type IndexOptions } from './stored-index.ts';
