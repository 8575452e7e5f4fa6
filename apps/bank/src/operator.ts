/** The operations of `ds-cluster` that the demo uses, over the members' HTTP interface. */
import type { StoreInfo, StoresStatus } from '@ds/cluster';
import { DemoError } from '@ds/demo';
import { type Members, Unavailable } from './members.ts';

const STORE = 'bank';
/** The codes of a missing leader or quorum. Any other error ends the demo. */
const TEMPORARY = /_(UNAVAILABLE|UNCERTAIN|TIMEOUT|NOT_CONNECTED)$/;

/** The jobs of the queue, by state. */
export type JobCounts = Readonly<
  Record<'waiting' | 'delayed' | 'leased' | 'dead' | 'completed', number>
>;

/** What the demo reads of `ds-cluster status --json`. */
export interface Status extends StoresStatus {
  readonly leader: string | null;
  readonly problems: readonly string[];
  readonly queues?: readonly { readonly counts?: JobCounts }[];
}

interface Line<Result, Item> {
  readonly item?: Item;
  readonly result?: Result;
  readonly error?: { readonly code: string; readonly message: string };
}

export class Operator {
  readonly #members: Members;

  constructor(members: Members) {
    this.#members = members;
  }

  async status(): Promise<Status> {
    return (await this.#call<Status>('status', {})).result;
  }

  async store(): Promise<StoreInfo> {
    const { result } = await this.#call<StoreInfo[]>('list', {});
    return result.find(({ name }) => name === STORE)!;
  }

  /** Resolves when the store has that many shards. A repeated call waits for the same alteration. */
  async reshard(shards: number): Promise<void> {
    await this.#call('alter', { store: STORE, changes: { shards } });
  }

  /** Every key of the store, with its JSON value. */
  async records(): Promise<Map<string, unknown>> {
    type Entry = { key: string; value: string };
    const { items } = await this.#call<null, Entry>('scan', { store: STORE, prefix: '' });
    const text = (base64: string): string => Buffer.from(base64, 'base64').toString();
    return new Map(items.map(({ key, value }) => [text(key), JSON.parse(text(value))]));
  }

  #call<Result, Item = never>(
    operation: string,
    given: object,
  ): Promise<{ result: Result; items: Item[] }> {
    const headers = { authorization: `Bearer ${this.#members.adminToken}` };
    const init = { method: 'POST', headers, body: JSON.stringify(given) };
    return this.#members.request('admin', `/admin/v1/${operation}`, init, (_, body) => {
      const lines = body.split('\n').flatMap((line): Line<Result, Item>[] => {
        return line === '' ? [] : [JSON.parse(line)];
      });
      const { result, error } = lines.pop()!;
      if (!error) return { result: result!, items: lines.map(({ item }) => item!) };
      if (TEMPORARY.test(error.code)) throw new Unavailable(error.message);
      throw new DemoError(`The operation ${operation} failed with ${error.code}: ${error.message}`);
    });
  }
}
