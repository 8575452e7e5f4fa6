/** Deprecated aliases exported by `@ds/storage-lsm`. */
import { type RunJobOptions, runJob } from './job-runner.ts';
import type { CompactionStatus } from './status.ts';

/** @deprecated Use `runJob`. */
export const answerJob: typeof runJob = runJob;

/** @deprecated Use `RunJobOptions`. */
export type JobAnswerOptions = RunJobOptions;

/** @deprecated Use `CompactionStatus`. */
export type MergeStatus = CompactionStatus;
