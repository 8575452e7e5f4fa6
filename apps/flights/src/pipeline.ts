/** The stream job of the demo. */
import { type Aggregator, Pipeline, tumbling } from '@ds/streams';
import { type Airport, type Flight, MAX_OUT_OF_ORDER_MINUTES, MINUTE_MS } from './dataset.ts';

export const HOUR_MS: number = 60 * MINUTE_MS;
export const DAY_MS: number = 24 * HOUR_MS;
export const MAX_OUT_OF_ORDER_MS: number = MAX_OUT_OF_ORDER_MINUTES * MINUTE_MS;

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
    .map((value) => value as Flight)
    // Windows that follow the join run in its tasks, so each flight is repartitioned only once.
    .join(airports, { type: 'left' }, (flight, airport) => ({ flight, airport }));

  const hours = flights
    .map(({ flight }) => flight)
    .window(tumbling(HOUR_MS))
    .aggregate(DELAYS);
  hours.to('hours');
  hours
    .join(airports, { type: 'inner' }, ({ value }, { state }) => ({ state, delays: value }))
    .keyBy(({ state }) => state)
    .window(tumbling(DAY_MS))
    .aggregate<Delays>({
      initial: DELAYS.initial,
      add: (total, { delays }) => merge(total, delays),
    })
    .to('states');
  flights
    .filter(({ flight, airport }) => airport !== null && flight.delay > 180)
    .map(({ airport, flight: { row, delay, origin, destination } }): Notice => {
      const text = `${airport!.city} (${origin}) to ${destination}: ${delay} minutes late`;
      return { row, delay, text };
    })
    // A queue runs the jobs of one key serially, and an airport's notices need no order.
    .keyBy(({ row }) => row)
    .to('notices');
  return pipeline;
}
