/**
 * Reads the progress of `@ds/streams` jobs from their journal, without writing to it. The two
 * packages share a layer, so this file follows the format page of `@ds/streams` instead of
 * importing its code.
 */

import { dataOf, type Session } from '../session.ts';
import { STREAM_JOBS } from '../stream-names.ts';

/** An entry of {@link Broker.streamJobs}. */
export interface StreamJobStatus {
  /** The name under which the job commits. */
  readonly name: string;
  /** The number of uncommitted messages in all source topics. */
  readonly lag: number;
  /** The total of late records that had no side output. */
  readonly dropped: number;
  /** The total of records that became dead letters. */
  readonly deadLetters: number;
  /** The partitions of the sources that are topics of this journal. */
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly committed: number;
    readonly lag: number;
  }[];
}

interface Entry {
  readonly name: string;
  /** `topic` is the name of the stage's source, if it has one. */
  readonly stages: readonly { id: number; partitions: number; topic?: string | null }[];
}

interface Commit {
  readonly cursors: readonly { readonly offset: number }[];
  readonly dropped?: number;
  readonly deadLetters?: number;
}

async function entries(session: Session): Promise<Entry[]> {
  const jobs = new Map<string, Entry>();
  for (const record of await session.records({ stream: STREAM_JOBS })) {
    const entry = dataOf<Entry>(record, 'job', 'job-deleted');
    if (record.type === 'job') jobs.set(entry.name, entry);
    else jobs.delete(entry.name);
  }
  return [...jobs.values()];
}

async function lastCommit(session: Session, stream: string): Promise<Commit | undefined> {
  const last = await session.last(stream);
  if (last?.type !== 'state') return last?.data as Commit | undefined;
  // The task is in the middle of a commit of several appends.
  return session.call(async (signal) => {
    for await (const page of session.journal.read({ stream, reverse: true, signal })) {
      const commit = page.find(({ type }) => type === 'commit');
      if (commit) return commit.data as Commit;
    }
    return undefined;
  });
}

/** @param headOf the last offset of a partition, or undefined if the source is not a topic */
export async function listStreamJobs(
  session: Session,
  headOf: (topic: string, partition: number) => Promise<number> | undefined,
): Promise<StreamJobStatus[]> {
  const jobs: StreamJobStatus[] = [];
  for (const { name, stages } of await entries(session)) {
    const partitions: StreamJobStatus['partitions'][number][] = [];
    const totals = { lag: 0, dropped: 0, deadLetters: 0 };
    for (const { id, partitions: length, topic } of stages) {
      const tasks = Array.from({ length }, async (_, partition) => {
        const commit = await lastCommit(session, `ds-streams/${name}/${id}.${partition}`);
        return { commit, head: topic ? await headOf(topic, partition) : undefined };
      });
      for (const [partition, { commit, head }] of (await Promise.all(tasks)).entries()) {
        totals.dropped += commit?.dropped ?? 0;
        totals.deadLetters += commit?.deadLetters ?? 0;
        if (head === undefined) continue;
        const committed = commit?.cursors[0]?.offset ?? 0;
        const lag = Math.max(0, head - committed);
        partitions.push({ topic: topic!, partition, committed, lag });
        totals.lag += lag;
      }
    }
    jobs.push({ name, ...totals, partitions });
  }
  return jobs;
}

/** Returns a function that reads the committed offset of every job that has `topic` as a source. */
export async function jobOffsets(
  session: Session,
  topic: string,
): Promise<(partition: number) => Promise<number[]>> {
  const stages = (await entries(session)).flatMap(({ name, stages }) =>
    stages.filter((stage) => stage.topic === topic).map(({ id }) => `ds-streams/${name}/${id}`),
  );
  return async (partition) => {
    const commits = stages.map((stage) => lastCommit(session, `${stage}.${partition}`));
    return (await Promise.all(commits)).map((commit) => commit?.cursors[0]?.offset ?? 0);
  };
}
