import { expect, it } from 'vitest';
import { readDataset } from '../src/dataset.ts';
import { inputFile } from './input-file.ts';

const airport = { code: 'ORD', city: 'Chicago', state: 'IL', latitude: 42, longitude: -87.9 };
const flight = { minute: 10_000, delay: 0, distance: 1, origin: 'ORD', destination: 'LAX' };

it.for([
  [{ flights: [] }, /flights in .* must be a non-empty array/],
  [{ flights: [null] }, /flights\[0\].minute must be .*, got undefined/],
  [{ flights: [flight, { ...flight, delay: 'long' }] }, /\[1\].delay must be .*, got "long"/],
  [{ flights: [{ ...flight, delay: 0.1 }] }, /delay must be an integer .*, got 0.1/],
  [{ flights: [{ ...flight, minute: -1 }] }, /minute must be .*, got -1/],
  [{ flights: [{ ...flight, minute: 978_307_200 }] }, /minute must be .*, got 978307200/],
  [{ flights: [{ ...flight, origin: '' }] }, /origin must be a code .*, got ""/],
  [{ airports: [{ ...airport, state: '' }] }, /airports\[0\].state must be/],
  [
    { flights: [flight, { ...flight, minute: 8_319, delay: 1_700 }] },
    /flights\[1\] is 1681 minutes out of order/,
  ],
] as const)(
  'rejects an input that the job cannot process exactly: %$',
  ([part, error], context) => {
    const file = inputFile(context, { flights: [flight], airports: [airport], ...part });
    expect(() => readDataset(file)).toThrow(error);
  },
);

it('orders flights by landing time, up to 28 hours out of order', (context) => {
  const flights = [{ ...flight, minute: 8_320, delay: 1_700 }, flight, flight];
  const dataset = readDataset(inputFile(context, { flights, airports: [airport] }));
  expect(dataset.flights.map(({ row }) => row)).toEqual([1, 2, 0]);
});

it('reads airport codes in either letter case', (context) => {
  const input = {
    flights: [{ ...flight, origin: 'ord' }],
    airports: [{ ...airport, code: 'Ord' }],
  };
  const { flights, airports } = readDataset(inputFile(context, input));
  expect([flights[0]!.origin, airports[0]!.code]).toEqual(['ORD', 'ORD']);
});
