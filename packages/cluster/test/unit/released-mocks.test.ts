/** Programs and mocks written against 0.4.0 still compile. The type check is the test. */
import type { Kv } from '@ds/kv';
import { expectTypeOf, it } from 'vitest';
import type {
  Cluster,
  ClusterClient,
  ClusterHandle,
  connectCluster,
  MemberHandle,
  openCluster,
  Store,
  Stores,
} from '../../src/index.ts';

type ReleasedStore = Kv & Pick<Store, 'name' | 'definition' | 'transaction' | 'resolveTransaction'>;
type ReleasedStores = Omit<Stores, 'alter' | 'cancelAlteration' | 'checkIndexes'>;

it('a mock needs none of the members that later releases have added', () => {
  expectTypeOf<ReleasedStore>().toExtend<Store>();
  expectTypeOf<ReleasedStores>().toExtend<Stores>();
  expectTypeOf<Omit<Cluster, 'stores'> & { stores: ReleasedStores }>().toExtend<Cluster>();
});

it('mocking libraries, which read the last overload, ask for the released types', () => {
  expectTypeOf<Awaited<ReturnType<typeof openCluster>>>().toEqualTypeOf<Cluster>();
  expectTypeOf<Awaited<ReturnType<typeof connectCluster>>>().toEqualTypeOf<ClusterClient>();
  expectTypeOf<ReturnType<ClusterHandle['store']>>().toEqualTypeOf<
    ReturnType<ClusterClient['store']>
  >();
});

it('a handle can be passed, and asserted, as its released type', () => {
  const program = async (members: MemberHandle[]) => {
    const [a] = members as [Cluster, Cluster];
    const json: Store<'json'> = await members[0]!.store<'json'>('s', undefined, {
      encoding: 'json',
    });
    const text: Store<'text'> = await members[0]!.store('s', undefined, { encoding: 'text' });
    const bytes: Store = await members[0]!.store('s');
    return { a, json, text, bytes };
  };
  expectTypeOf(program).toBeFunction();
  expectTypeOf<MemberHandle>().toExtend<Cluster>();
  expectTypeOf<ClusterHandle>().toExtend<ClusterClient>();
});
