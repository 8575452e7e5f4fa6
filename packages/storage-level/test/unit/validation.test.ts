import { systemClock } from '@ds/clock';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import * as level from '../../src/index.ts';

sweepValidation(level, {
  StoreLevel: {
    args: () => [
      new MemoryStore(),
      {
        sync: true,
        exists: () => true,
        permanence: false,
        clock: Object.create(systemClock),
        keyEncoding: 'utf8',
        valueEncoding: 'json',
      },
    ],
    anyKey: ['1'],
    close: (database: level.StoreLevel) => database.close(),
    // The other methods belong to abstract-level, which accepts anything that its encodings can
    // encode.
    methods: { open: { args: () => [{ createIfMissing: true }], anyKey: ['0'] } },
  },
  StoreLevelError: 'thrown by the package, not made by its users',
});
