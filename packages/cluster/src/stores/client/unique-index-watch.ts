/**
 * Tells a program that a unique index of its definition has been dropped or changed. The program keeps
 * working after an alteration, but the store no longer rejects its duplicates.
 */
import { invokeSafely } from '@ds/internal';
import type { StoreRecord } from '../catalog-records.ts';
import type { Definition, IndexSpec } from '../definition.ts';

export class UniqueIndexWatch {
  readonly #onProblem: (problem: string) => void;
  /** By the name of the store, and then of the index. An index leaves once it is reported. */
  readonly #expected = new Map<string, Map<string, IndexSpec>>();

  constructor(onProblem: (problem: string) => void) {
    this.#onProblem = onProblem;
  }

  /** Call it when this process has opened the store with `definition`. */
  expect(record: StoreRecord, definition: Definition | undefined): void {
    for (const [name, spec] of Object.entries(definition?.indexes ?? {})) {
      if (!spec.unique) continue;
      this.#expected.set(
        record.name,
        (this.#expected.get(record.name) ?? new Map()).set(name, spec),
      );
    }
    this.check(record);
  }

  /** Call it with each new record. */
  check({ name: store, definition, alteration }: StoreRecord): void {
    const expected = this.#expected.get(store);
    if (expected === undefined || alteration !== undefined) return;
    const constraintOf = ({ fields, prefix, unique }: IndexSpec): string =>
      JSON.stringify([fields, prefix, unique]);
    for (const [name, spec] of expected) {
      const indexes = Object.values(definition.indexes ?? {});
      if (indexes.some((index) => constraintOf(index) === constraintOf(spec))) continue;
      expected.delete(name);
      const problem = `store '${store}' no longer has the unique index '${name}' of this program's definition, so duplicates of ${spec.fields.join(', ')} are accepted; add it again with stores.alter(), or remove it from the program`;
      invokeSafely('cluster', this.#onProblem, problem);
    }
  }
}
