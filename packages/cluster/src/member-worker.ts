/** The program of a member's worker thread. See thread/open-threaded.ts. */
import { workerData } from 'node:worker_threads';
import { serveMember } from './thread/serve-member.ts';

serveMember(workerData);
