/**
 * A projection keeps a read model: what people ask for, computed from events in advance.
 *
 * A read model is a map from strings to plain values. The projection is told each event once, in
 * the order in which they happened, and changes entries.
 */
import {
  argument,
  callable,
  checkOptions,
  flag,
  frozenCopy,
  required,
  type Validator,
  validator,
} from '@ds/internal';
import { type EventOf, type Source, sourceName } from './aggregate.ts';
import type { Model } from './model.ts';
import type { DomainEvent } from './stored-event.ts';

/** Where an event comes from. */
export interface EventContext {
  /** The name of the aggregate, as in `'order'`. */
  readonly aggregate: string;
  /** Which one, as in `'17'`. */
  readonly id: string;
  /** The event's number among those of the same aggregate, from 1. */
  readonly version: number;
  /** What the command was executed with. */
  readonly metadata: Readonly<Record<string, unknown>> | undefined;
}

export type Sources = Source | readonly Source[];

export interface ProjectionOptions<Value, Of extends Sources> {
  /** The aggregate whose events it is told, or several. */
  readonly of: Of;
  /** What `update` finds where there is no entry yet. */
  readonly initialValue: Value;
  /** Changes the read model by one event. It neither waits nor asks for time or chance. */
  readonly project: (model: Model<Value>, event: EventOf<Of>, origin: EventContext) => void;
  /** Called when an aggregate was deleted with all its events. @default the read model stays */
  readonly forget?:
    | ((model: Model<Value>, origin: Pick<EventContext, 'aggregate' | 'id'>) => void)
    | undefined;
  /**
   * Changes the read model in the same commit as the events. A command then takes as much longer,
   * and is refused when `project` throws.
   * @default false: soon after the commit
   */
  readonly inline?: boolean | undefined;
}

/** Made by {@link projection}. */
export interface Projection<Value> {
  readonly name: string;
  readonly sources: ReadonlyMap<string, Source>;
  readonly initialValue: Value;
  readonly isInline: boolean;
  // As methods, so that projections of different values fit into one list.
  project(model: Model<Value>, event: never, origin: EventContext): void;
  forget?(model: Model<Value>, origin: Pick<EventContext, 'aggregate' | 'id'>): void;
}

const something: Validator = validator('what JSON can hold', (value) => value !== undefined);
const sourceKind: Validator<Sources> = validator('an aggregate, or a list of them', (value) => {
  const list: readonly unknown[] = Array.isArray(value) ? value : [value];
  return list.length > 0 && list.every(isSource);
});

export const projectionKind: Validator<Projection<unknown>> = validator(
  'a projection, made by projection()',
  (value) => {
    const given = value as Partial<Projection<unknown>> | null | undefined;
    return sourceName.accepts(given?.name) && given?.sources instanceof Map;
  },
);

function isSource(value: unknown): value is Source {
  const source = value as Partial<Source> | null | undefined;
  return typeof source?.name === 'string' && typeof source.read === 'function';
}

/**
 * Defines a projection.
 * @param name names its read model, and stays for ever
 */
export function projection<Value, const Of extends Sources>(
  name: string,
  options: ProjectionOptions<Value, Of>,
): Projection<Value> {
  argument('projection: the name', name, sourceName);
  const given = checkOptions<object>('projection', options, {
    of: required(sourceKind),
    initialValue: required(something),
    project: required(callable),
    forget: callable,
    inline: flag,
  }) as ProjectionOptions<Value, Of>;
  const { of, project, forget, inline = false } = given;
  const list = (Array.isArray(of) ? of : [of]) as readonly Source<DomainEvent>[];
  return {
    name,
    sources: new Map(list.map((source) => [source.name, source])),
    initialValue: frozenCopy('projection: initialValue', given.initialValue),
    isInline: inline,
    project: project as Projection<Value>['project'],
    ...(forget && { forget }),
  };
}
