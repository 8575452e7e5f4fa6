/** Members with one bug each. A patch in planted.ts makes `openMember` construct one of them. */
import { deadline } from '@ds/clock';
import { ClusterMember, type MemberParts } from '../src/api/embedded/member.ts';
import type { FenceOptions, LockHandle, WaitOptions, WriteOptions } from '../src/index.ts';
import { DOWN_MEMBERS_KEY } from '../src/member/keys/value-format.ts';

export class WritesWithoutItsLock extends ClusterMember {
  override put(key: string, value: unknown, options: WriteOptions = {}): Promise<number> {
    const { fence: _, ...others } = options;
    return super.put(key, value, others);
  }
}

export class NeverStopsWork extends ClusterMember {
  override lock<T>(
    name: string,
    work: (held: LockHandle) => T | PromiseLike<T>,
    options?: WaitOptions,
  ): Promise<T> {
    const { signal } = new AbortController();
    return super.lock(name, ({ token }) => work({ name, token, signal }), options);
  }
}

export class ReadsStaleState extends ClusterMember {
  constructor(parts: MemberParts) {
    const readIndex = async (): Promise<number> => parts.machine.appliedIndex;
    super({ ...parts, node: changed(parts.node, { readIndex }) });
  }
}

export class KeepsLocksOnClose extends ClusterMember {
  readonly #node: MemberParts['node'];
  constructor(parts: MemberParts) {
    super(parts);
    this.#node = parts.node;
  }
  override async close(): Promise<void> {
    await this.#node.close();
    await super.close();
  }
}

export class AppendsWithoutItsLock extends ClusterMember {
  protected override apply(command: Uint8Array, options: WaitOptions): Promise<Uint8Array> {
    return super.apply(command, { signal: options.signal });
  }
}

export class ResendsWithoutSession extends ClusterMember {
  readonly #clock: MemberParts['clock'];
  constructor(parts: MemberParts) {
    super(parts);
    this.#clock = parts.clock;
  }
  protected override async apply(
    command: Uint8Array,
    options: WaitOptions & FenceOptions,
  ): Promise<Uint8Array> {
    const patience = deadline(this.#clock, 300);
    const late = new Promise<undefined>((resolve) => {
      patience.signal.addEventListener('abort', () => resolve(undefined));
    });
    const answer = await Promise.race([super.apply(command, options), late]);
    patience[Symbol.dispose]();
    return answer ?? super.apply(command, options);
  }
}

export class MissesWakeUps extends ClusterMember {
  constructor(parts: MemberParts) {
    const onApplied = () => () => {};
    super({ ...parts, machine: changed(parts.machine, { onApplied }) });
  }
}

export class ChangesItsRingWithoutAnEpoch extends ClusterMember {
  constructor(parts: MemberParts) {
    const lookup: MemberParts['machine']['lookup'] = (key) => {
      const record = parts.machine.lookup(key);
      return record && { ...record, version: 0 };
    };
    const watch: MemberParts['machine']['watch'] = (listener, prefix = '') => {
      const isRing = prefix === DOWN_MEMBERS_KEY;
      // After a reset, the ring reads the list through `lookup`.
      return parts.machine.watch(isRing ? () => listener({ type: 'reset' }) : listener, prefix);
    };
    super({ ...parts, machine: changed(parts.machine, { lookup, watch }) });
  }
}

/** `sound` with some methods replaced. */
function changed<T extends object>(sound: T, methods: Partial<T>): T {
  return new Proxy(sound, {
    get(target, name) {
      if (Object.hasOwn(methods, name)) return Reflect.get(methods, name);
      const value = Reflect.get(target, name) as unknown;
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
