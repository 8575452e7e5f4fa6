/** The stream job of the demo. */
import { type Aggregator, Pipeline, tumbling } from '@ds/streams';
import { type Airport, type Flight, MINUTE_MS } from './dataset.ts';

export const HOUR_MS: number = 60 * MINUTE_MS;
export const DAY_MS: number = 24 * HOUR_MS;
/** No flight of the data set lands further behind the latest scheduled time before it. */
export const MAX_OUT_OF_ORDER_MS: number = 28 * HOUR_MS;

/** Flights, and their summed, least and greatest delay in minutes. */
export type Delays = [flights: number, sum: number, least: number, most: number];

export interface Notice {
  readonly row: number;
  readonly delay: number;
  readonly text: string;
}

/** Follows the last flight in every partition. Its time closes the remaining windows. */
export interface EndMarker {
  readonly minute: number;
}

function merge(total: Delays, [flights, sum, least, most]: Delays): Delays {
  return [total[0] + flights, total[1] + sum, Math.min(total[2], least), Math.max(total[3], most)];
}

export const DELAYS: Aggregator<Pick<Flight, 'delay'>, Delays> = {
  // State is JSON, which has no infinity.
  initial: () => [0, 0, Number.MAX_VALUE, -Number.MAX_VALUE],
  add: (total, { delay }) => merge(total, [1, delay, delay, delay]),
  merge,
};

/** Both sources are keyed by airport code, flights by their origin. */
export function flightsPipeline(): Pipeline {
  const pipeline = new Pipeline();
  const airports = pipeline.table<Airport>('airports');
  const flights = pipeline
    .stream<Flight | EndMarker>('flights', {
      timestamp: ({ minute }) => minute * MINUTE_MS,
      maxOutOfOrderMs: MAX_OUT_OF_ORDER_MS,
    })
    .filter((value) => 'row' in value)
    .map((value) => value as Flight);
  flights.window(tumbling(HOUR_MS)).aggregate(DELAYS).to('hours');

  const located = flights.join(airports, { type: 'inner' }, (flight, { city, state }) => ({
    flight,
    city,
    state,
  }));
  located
    .map(({ state, flight }) => ({ state, delay: flight.delay }))
    .keyBy(({ state }) => state)
    .window(tumbling(DAY_MS))
    .aggregate(DELAYS)
    .to('states');
  located
    .filter(({ flight }) => flight.delay > 180)
    .map(({ city, flight: { row, delay, origin, destination } }): Notice => {
      return { row, delay, text: `${city} (${origin}) to ${destination}: ${delay} minutes late` };
    })
    .to('notices');
  return pipeline;
}
