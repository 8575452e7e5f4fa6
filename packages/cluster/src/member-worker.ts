/** The program of a member's worker thread. See api/thread/open-threaded.ts. */
import { workerData } from 'node:worker_threads';
import { serveMember } from './api/thread/worker-main.ts';

serveMember(workerData, async (member, calls) =>
  (await import('./operator/serve-operated-member.ts')).serveOperatedMember(member, calls),
);
