import type { AsOf, EventContext, Origin, Past, Standing, VersionedState } from '@ds/eventstore';
import { expectTypeOf, it } from 'vitest';

// The aliases are types only, so the type checker enforces these assertions.
it('deprecated names are aliases of the current ones', () => {
  expectTypeOf<Standing<number>>().toEqualTypeOf<VersionedState<number>>();
  expectTypeOf<Past>().toEqualTypeOf<AsOf>();
  expectTypeOf<Origin>().toEqualTypeOf<EventContext>();
});
