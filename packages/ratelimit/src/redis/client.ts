/**
 * The clients that people have: both run a script by its name, each in words of its own.
 *
 * What is asked in one turn goes to the server as one script for many keys, which costs it much
 * less than a script for each. In a cluster, whose keys lie on several servers, the first such
 * script is refused, and from then on each key gets a script of its own.
 */
import type { Patience } from './timeout-guard.ts';
import { sha1 } from './sha1.ts';

/** What is needed of a client of `ioredis`, for one server or a cluster. */
export interface IoredisClient {
  evalsha(sha1: string, keyCount: number, ...keysAndArguments: string[]): Promise<unknown>;
  eval(script: string, keyCount: number, ...keysAndArguments: string[]): Promise<unknown>;
}

interface ScriptInput {
  readonly keys: string[];
  readonly arguments: string[];
}

/** What is needed of a client of `redis`, for one server or a cluster. */
export interface NodeRedisClient {
  evalSha(sha1: string, input: ScriptInput): Promise<unknown>;
  eval(script: string, input: ScriptInput): Promise<unknown>;
}

export type RedisClient = IoredisClient | NodeRedisClient;

/** What to do with one key; see script.ts. */
export interface Step {
  readonly key: string;
  readonly change: number;
  readonly how: 'take' | 'look' | 'force';
}

interface Call {
  readonly step: Step;
  resolve(reply: number): void;
  reject(error: unknown): void;
}

/** For each key what script.ts says, or the text of an error. */
type Replies = readonly (number | string)[];

/** A server does nothing else while it runs a script: so many keys take it a fraction of a ms. */
const MAX_STEPS = 128;

export class ScriptRunner {
  readonly #client: RedisClient;
  readonly #script: string;
  /** By this name a server knows the script once it has run it. */
  readonly #name: string;
  readonly #patience: Patience;
  #calls: Call[] = [];
  #isCluster = false;

  constructor(client: RedisClient, script: string, patience: Patience) {
    this.#client = client;
    this.#patience = patience;
    this.#script = script;
    this.#name = sha1(script);
  }

  run(step: Step): Promise<number> {
    return new Promise((resolve, reject) => {
      const call = { step, resolve, reject };
      if (this.#isCluster) return void this.#send([call]);
      // What else is asked in this turn comes before this promise has settled.
      if (this.#calls.length === 0) void Promise.resolve().then(() => this.#sendAll());
      this.#calls.push(call);
    });
  }

  #sendAll(): void {
    const calls = this.#calls;
    this.#calls = [];
    for (let at = 0; at < calls.length; at += MAX_STEPS) {
      void this.#send(calls.slice(at, at + MAX_STEPS));
    }
  }

  async #send(calls: readonly Call[]): Promise<void> {
    try {
      const keys = calls.map(({ step }) => step.key);
      const replies = await this.#patience.wait(() => this.#evaluate(keys, given(calls)));
      calls.forEach(({ resolve, reject }, i) => {
        const reply = replies[i]!;
        if (typeof reply === 'number') resolve(reply);
        else reject(new Error(reply));
      });
    } catch (error) {
      if (calls.length > 1 && /^(ERR )?CROSSSLOT/.test(String((error as Error | null)?.message))) {
        this.#isCluster = true;
        for (const call of calls) void this.#send([call]);
        return;
      }
      for (const { reject } of calls) reject(error);
    }
  }

  /** Runs the script; a server that has restarted and forgot it is given it again. */
  async #evaluate(keys: string[], given: string[]): Promise<Replies> {
    const client = this.#client;
    const run = (how: 'name' | 'text'): Promise<unknown> => {
      const input = { keys, arguments: given };
      if (!('evalsha' in client)) {
        return how === 'name'
          ? client.evalSha(this.#name, input)
          : client.eval(this.#script, input);
      }
      const all = [...keys, ...given];
      return how === 'name'
        ? client.evalsha(this.#name, keys.length, ...all)
        : client.eval(this.#script, keys.length, ...all);
    };
    try {
      return (await run('name')) as Replies;
    } catch (error) {
      if (!String((error as Error | null)?.message).startsWith('NOSCRIPT')) throw error;
      return (await run('text')) as Replies;
    }
  }
}

/** Once where it is the same for all: most requests cost the same. */
function given(calls: readonly Call[]): string[] {
  const [{ step: first }] = calls as [Call];
  const isSame = ({ step }: Call): boolean =>
    step.change === first.change && step.how === first.how;
  const different = calls.every(isSame) ? [calls[0]!] : calls;
  return different.flatMap(({ step }) => [String(step.change), step.how]);
}
