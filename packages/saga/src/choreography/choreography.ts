/**
 * Services that react to each other's events, and the saga that emerges.
 *
 * Nobody tells them what to do: each declares on which event it acts, and which event it emits when
 * it has. So each can live in a program of its own. What they have in common is this declaration,
 * from which the whole is followed, drawn, and undone when it takes too long.
 */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  integer,
  number,
  required,
  validator,
} from '@ds/internal';
import {
  duration,
  IS_SAGA,
  retryKind,
  type SagaOptions,
  saga,
  stepName,
  undo,
} from '../definition/builder.ts';
import type { ReversibleStepOptions, Typed, With } from '../definition/saga.ts';
import type { Definition, Sequence } from '../definition/steps.ts';
import { NonRetryableError } from '../non-retryable-error.ts';
import { type Events, heardBy, STARTED } from './events.ts';

export interface ChoreographyOptions extends SagaOptions {
  /** When an event is still missing after this long, all services undo what they did. */
  readonly timeoutMs: number;
}

/** What a service does, as a step of a saga; `input` is what the event tells. */
export interface Reaction<Input, Result> extends ReversibleStepOptions<Input, object, Result> {}

/** When a service acts. */
export interface Trigger<On, Emits> {
  /** The event on which it acts; `'started'` is the first one. */
  readonly on: On;
  /** The event that tells what it has returned. No other service emits it. */
  readonly emits: Emits;
}

/** A choreography is started, followed and drawn as a saga is. `Heard`: what its events tell. */
export interface Choreography<Input, Heard>
  extends Definition,
    Typed<Input, Omit<Heard, 'started'>> {
  /** A service that this program runs. */
  service<On extends keyof Heard & string, Emits extends string, Result>(
    name: string,
    options: Trigger<On, Emits> & Reaction<Heard[On], Result>,
  ): Choreography<Input, With<Heard, Emits, Result>>;
  /** One that another program runs. */
  service<Result = unknown, Emits extends string = string>(
    name: string,
    options: Trigger<keyof Heard & string, Emits>,
  ): Choreography<Input, With<Heard, Emits, Result>>;
}

export interface Service extends Trigger<string, string> {
  readonly name: string;
  /** Undefined where another program runs it. */
  readonly reaction: Reaction<unknown, unknown> | undefined;
}

/** How long the sagas of services hold out while the journal does not answer: some forty minutes. */
const JOURNAL_RETRY = { attempts: 20 };
/** The step of a service's saga that is its own. */
export const ACT = 'act';
/** Of the id of a choreography: that of a service's saga has the service's name behind it. */
const MAX_ID_BYTES = 130;

/**
 * Begins a choreography; add its services by `service`, and hand it to `openSagas`. `Input` is what
 * it will be started with, and what the event `'started'` tells.
 */
export function choreography<Input = void>(
  name: string,
  options: ChoreographyOptions,
): Choreography<Input, { readonly started: Input }> {
  argument('choreography: the name', name, stepName);
  const { version = 1, timeoutMs } = checkOptions('choreography', options, {
    version: integer(1),
    timeoutMs: required(duration),
  });
  return new Builder(name, version, timeoutMs, []) as never;
}

export function isChoreography(saga: Definition): saga is ChoreographyDefinition {
  return 'services' in saga;
}

/** A choreography as the rest of the package sees it. */
export interface ChoreographyDefinition extends Definition {
  readonly services: readonly Service[];
  /** The saga that hears of all events, and ends when each has come. */
  whole(events: Events): Definition;
  /** What one service does about one event: a saga of its own, which lasts as long as the whole. */
  part(service: Service, events: Events): Definition;
}

class Builder implements ChoreographyDefinition {
  readonly name: string;
  readonly version: number;
  readonly timeoutMs: number;
  readonly services: readonly Service[];
  readonly [IS_SAGA] = true;
  /** So it can be no part of another saga. */
  readonly isDecided = true;

  constructor(name: string, version: number, timeoutMs: number, services: readonly Service[]) {
    this.name = name;
    this.version = version;
    this.timeoutMs = timeoutMs;
    this.services = services;
  }

  get steps(): Sequence {
    return this.whole(undefined as never).steps;
  }

  service(
    name: string,
    options: Trigger<string, string> & Partial<Reaction<unknown, unknown>>,
  ): Builder {
    const who = `service '${argument("a service's name", name, stepName)}'`;
    const heard = [STARTED, ...this.services.map(({ emits }) => emits)];
    const isElsewhere = (options as typeof options | undefined)?.run === undefined;
    const { on, emits, ...reaction } = checkOptions(who, options, {
      on: required(
        validator<string>(`an event that there is: ${heard.join(', ')}`, (event) => {
          return heard.includes(event as string);
        }),
      ),
      emits: required(stepName),
      ...(isElsewhere ? {} : REACTION),
    } as Fields<Trigger<string, string> & Reaction<unknown, unknown>>);
    const names = this.services.map((service) => service.name);
    if (names.includes(name) || heard.includes(emits)) {
      throw new TypeError(`${who}: its name and the event '${emits}' have to be new`);
    }
    const service = { name, on, emits, reaction: isElsewhere ? undefined : (reaction as never) };
    return new Builder(this.name, this.version, this.timeoutMs, [...this.services, service]);
  }

  whole(events: Events): Definition {
    const { name, version, timeoutMs, services } = this;
    if (services.length === 0) throw new TypeError(`choreography '${name}' needs a service`);
    // The names of the branches are kept with the steps: so all programs declare the same.
    const heard = services.map(({ name, on, emits }) => {
      const listen = (branch: Listener) => branch.signal(emits, { timeoutMs });
      return [`${name} on ${on}`, listen] as const;
    });
    const steps = saga<unknown>(name, { version })
      .step(STARTED, {
        run: ({ idempotencyKey, attempt, input }) => {
          const id = idempotencyKey.slice(0, idempotencyKey.lastIndexOf('/'));
          if (new TextEncoder().encode(id).length > MAX_ID_BYTES) {
            throw new NonRetryableError(
              `the id of a choreography has at most ${MAX_ID_BYTES} bytes`,
            );
          }
          return events.begin(id, attempt, input);
        },
        compensate: ({ idempotencyKey }) => {
          return events.undo(idempotencyKey.slice(0, idempotencyKey.lastIndexOf('/started/')), '');
        },
        retry: JOURNAL_RETRY,
      })
      .parallel(Object.fromEntries(heard))
      .pivot('completed', {
        run: async ({ idempotencyKey, results }) => {
          const missing = services.filter(({ emits }) => !Object.hasOwn(results, emits));
          if (missing.length > 0) {
            const which = missing.map(({ emits, name }) => `'${emits}' from ${name}`).join(', ');
            throw new NonRetryableError(`after ${timeoutMs} ms there is no ${which}`);
          }
          await events.complete(idempotencyKey.slice(0, idempotencyKey.lastIndexOf('/')));
        },
      });
    // Each service leaves what it did as it is.
    return { ...steps, farewell: (id) => events.completion(id) };
  }

  part({ name, emits, reaction }: Service, events: Events): Definition {
    const idOf = (key: string): string => key.slice(0, key.lastIndexOf(`:${name}/`));
    const steps = saga<unknown>(`${this.name}-${name}`, { version: this.version })
      // Whoever has said so is waited for when all is undone, and nobody else.
      .step('hear', {
        run: ({ idempotencyKey }) => events.add(idOf(idempotencyKey), heardBy(name)),
        compensate: ({ idempotencyKey }) => events.undo(idOf(idempotencyKey), name),
        retry: JOURNAL_RETRY,
      })
      .step(ACT, reaction!)
      .step('emit', {
        run: ({ idempotencyKey, results }) => events.add(idOf(idempotencyKey), emits, results.act),
        compensate: null,
        retry: JOURNAL_RETRY,
      })
      .signal('completed');
    const wholeOf = (id: string): string => idOf(`${id}/`);
    // The others do not wait for it.
    return { ...steps, wholeOf, farewell: (id) => events.undoing(wholeOf(id), name) };
  }
}

type Listener = ReturnType<typeof saga<unknown>>;

const REACTION = {
  run: required(callable),
  compensate: required(undo),
  retry: retryKind,
  timeoutMs: number(1),
};
