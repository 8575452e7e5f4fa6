import type { TieredCache } from '../../src/redis.ts';

/** The part of a `TieredCache` that the adapters use, without Redis and without delays. */
export class SharedMap {
  readonly entries: Map<string, { value: unknown; tags: readonly string[] }> = new Map();
  ttlMs = 600_000;

  get asTiered(): TieredCache<unknown> {
    return this as unknown as TieredCache<unknown>;
  }

  async getShared(key: string): Promise<unknown> {
    return this.entries.get(key)?.value;
  }

  async fetch(key: string, load: () => unknown): Promise<unknown> {
    return this.entries.get(key)?.value ?? load();
  }

  async set(key: string, value: unknown, { tags = [] }: { tags?: string[] } = {}): Promise<void> {
    this.entries.set(key, { value: JSON.parse(JSON.stringify(value)), tags });
  }

  async setMax(key: string, value: number): Promise<void> {
    await this.set(key, Math.max(value, Number(this.entries.get(key)?.value ?? 0)));
  }

  limitBytes(): void {}

  onReset(): void {}

  async delete(key: string): Promise<void> {
    this.entries.delete(key);
  }

  async deleteTag(tag: string): Promise<void> {
    for (const [key, { tags }] of this.entries) if (tags.includes(tag)) this.entries.delete(key);
  }
}
