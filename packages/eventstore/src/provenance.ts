/**
 * What a read model was built from: the names of its aggregates, and the version of its code. One that
 * was stored without either is taken to have the present one, and gets it.
 */
import { type CodeVersion, checksumOfCode, isSameCode } from '@ds/internal';
import type { KeyValueStore, Operation } from '@ds/storage';
import { decodeJson, encodeJson, nameKey, SPACE } from './keys.ts';
import type { Projection } from './projection.ts';
import { listOf, type Upcasters } from './upcasting.ts';

/** What has changed since the current generation was built, if anything. */
export async function findChange<Value>(
  store: Pick<KeyValueStore, 'get' | 'write'>,
  projection: Projection<Value>,
): Promise<'sources' | 'code' | undefined> {
  const read = (space: typeof SPACE.sources | typeof SPACE.code): unknown => {
    const stored = store.get(nameKey(space, projection.name));
    return stored && decodeJson(stored);
  };
  const names = read(SPACE.sources) as string[] | undefined;
  const code = read(SPACE.code) as CodeVersion | undefined;
  const currentCode = codeOf(projection);
  if (names !== undefined && names.join('/') !== namesOf(projection).join('/')) return 'sources';
  if (!isSameCode(code, currentCode)) return 'code';

  if (names === undefined || code !== currentCode) await store.write(provenanceOf(projection));
  return undefined;
}

export function provenanceOf<Value>(projection: Projection<Value>): Operation[] {
  const { name } = projection;
  return [
    { type: 'put', key: nameKey(SPACE.sources, name), value: encodeJson(namesOf(projection)) },
    { type: 'put', key: nameKey(SPACE.code, name), value: encodeJson(codeOf(projection)) },
  ];
}

function namesOf<Value>({ sources }: Projection<Value>): string[] {
  return [...sources.keys()].sort();
}

function codeOf<Value>(projection: Projection<Value>): CodeVersion {
  const { revision, initialValue, project, forget, sources } = projection;
  const upcasters = namesOf(projection).map((name) =>
    listOf((sources.get(name) as { upcasters?: Upcasters }).upcasters),
  );
  return revision ?? checksumOfCode([initialValue, project, forget, upcasters]);
}
