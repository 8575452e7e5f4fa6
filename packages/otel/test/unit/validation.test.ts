import { systemClock } from '@ds/clock';
import { sweepValidation } from '@ds/internal/sweep';
import * as otel from '../../src/index.ts';

sweepValidation(otel, {
  instrument: {
    args: () => [
      {
        includeKeys: true,
        includeErrorMessages: true,
        includeBaggage: true,
        requireParentSpan: false,
        clock: Object.create(systemClock),
      },
    ],
    close: (telemetry: otel.Telemetry) => telemetry.close(),
    methods: {
      guardExporter: { args: () => [Object.create({ export() {} })] },
      observe: {
        args: () => [
          'app',
          Object.create({ status: () => ({ jobs: 1 }) }),
          { attributes: { zone: 'a' }, counters: ['jobs'] },
        ],
        anyKey: ['2.attributes'],
      },
    },
  },
});
