/** The entry that is bundled against a release, for saga-runs.slow.test.ts. */
export { openSagas, saga } from '@ds/saga';
