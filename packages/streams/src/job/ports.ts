/** The interfaces through which a job reads, writes and shares work. `@ds/broker` fits them. */

import type { StreamWrite } from '@ds/journal';
import type { Untyped } from '../pipeline.ts';
import type { Input } from '../test-driver.ts';

/** A message that a {@link Source} yields. */
export interface SourceMessage extends Input {
  /** A positive integer that increases within the partition. */
  readonly offset: number;
  /**
   * When the message was stored, in ms. An event time later than this is not trusted to advance the
   * watermark. `maxFutureMs` is measured from this time instead of from the job's clock.
   */
  readonly appendedAt?: number | undefined;
}

/** A partitioned input that can be read again from any offset. */
export interface Source {
  /**
   * The source's name, which is stored with the job. Opening the job with a differently named
   * source fails, because the stored offsets would not apply to it.
   */
  readonly name?: string | undefined;
  /** The number of partitions, which are numbered from 0. */
  readonly partitions: number;
  /**
   * Whether a partition's offsets count from 1 without gaps, unless messages were removed. A job that
   * needs every message then fails at a gap.
   * @default false
   */
  readonly hasConsecutiveOffsets?: boolean | undefined;
  /** Whether the input ends with its last existing message. @default false */
  readonly bounded?: boolean | undefined;
  /**
   * Reads a partition. Without `after`, starts at the oldest retained message. With `after`, even
   * if it is 0, rejects if messages after that offset have been removed. That error's `code` ends
   * in `_REMOVED`.
   */
  read(
    partition: number,
    options: {
      /** Only messages with a greater offset. */
      after?: number | undefined;
      /** Waits for later messages. */
      follow?: boolean;
      /** Ends the iteration. */
      signal?: AbortSignal;
    },
  ): AsyncIterable<readonly SourceMessage[]>;
}

/** A result that a job passes to a {@link Sink}. */
export interface SinkMessage {
  /** The record's key, if it has one. */
  readonly key?: string;
  /** Untyped, so that a topic or queue of any value type is a sink. */
  readonly value: Untyped;
  /** The record's event time, in ms since the Unix epoch. */
  readonly timestamp: number;
}

/** An output in the job's journal. */
export interface Sink {
  /** If present, it must be the job's journal, which receives the writes. */
  readonly journal?: object | undefined;
  /** Returns the writes that store `messages`. Must not write; `expectedVersion` is ignored. */
  writes(messages: readonly SinkMessage[]): readonly StreamWrite[];
}

/** Distributes partitions over workers. Owners may overlap, because every commit is fenced. */
export interface Groups {
  /**
   * Joins a group, and calls `run` for each partition that this worker gets, until that call's
   * signal aborts.
   */
  assign(
    options: {
      /** The name that all workers of the job share. */
      group: string;
      /** The number of partitions to divide. */
      partitions: number;
      /** Leaves the group. */
      signal: AbortSignal;
    },
    run: (partition: number, signal: AbortSignal) => Promise<void>,
  ): Promise<void>;
}

const PAGE_MESSAGES = 1_000;

export function arraySource(inputs: readonly Input[]): Source {
  return {
    partitions: 1,
    bounded: true,
    async *read(_partition, { after = 0 }) {
      for (let start = after; start < inputs.length; start += PAGE_MESSAGES) {
        const page = inputs.slice(start, start + PAGE_MESSAGES);
        yield page.map((input, index) => ({ ...input, offset: start + index + 1 }));
      }
    },
  };
}
