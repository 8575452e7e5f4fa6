export { RaftStoreError, type RaftStoreErrorCode } from './errors.ts';
