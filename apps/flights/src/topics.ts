/** The topics and the queue that the demo and its workers share. */
import type { Broker, Queue, Topic } from '@ds/broker';
import type { Windowed } from '@ds/streams';
import type { Airport, Flight } from './dataset.ts';
import type { Delays, EndMarker, Notice } from './pipeline.ts';

export const PARTITIONS = 3;

export interface Topics {
  readonly flights: Topic<Flight | EndMarker, unknown>;
  readonly airports: Topic<Airport, unknown>;
  readonly hours: Topic<Windowed<Delays>, unknown>;
  readonly states: Topic<Windowed<Delays>, unknown>;
  readonly notices: Queue<Notice>;
  /** The rows of the flights whose notice was sent. */
  readonly sent: Topic<number, unknown>;
}

export async function openTopics<Tx>(broker: Broker<Tx>): Promise<Topics> {
  return {
    flights: await broker.topic('flights', { partitions: PARTITIONS }),
    airports: await broker.topic('airports', { partitions: PARTITIONS }),
    hours: await broker.topic('hours'),
    states: await broker.topic('states'),
    notices: await broker.queue('notices', {
      leaseMs: 3_000,
      maxAttempts: 5,
      backoff: { initialMs: 20 },
    }),
    sent: await broker.topic('sent'),
  };
}
