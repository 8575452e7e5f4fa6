/** A program that names the types of its collections, whose schemas change what they are given. */
import {
  type Collection,
  type CollectionDefinition,
  type Collections,
  collection,
} from '@ds/cluster';

interface Schema<Input, Output> {
  '~standard': {
    version: 1;
    vendor: string;
    validate(value: unknown): { value: Output };
    types?: { input: Input; output: Output };
  };
}
type User = { email: string; role: string };
type Visit = { day: number };
declare const withDefault: Schema<{ email: string; role?: string }, User>;
declare const withTransformation: Schema<{ day: string }, Visit>;

const users = collection({ schema: withDefault });
const visits = collection({ schema: withTransformation });
export const annotatedUsers: CollectionDefinition<User> = users;
export const annotatedVisits: CollectionDefinition<Visit> = visits;

type None = Record<never, never>;
type RecordOf<Definition> = Definition extends CollectionDefinition<infer V, None> ? V : never;
export const roleOf = (user: RecordOf<typeof users>): string => user.role;

declare const shop: Collections<{ visits: typeof visits; users: typeof annotatedUsers }>;
export const opened: Collection<Visit, None> = shop.visits;
type StoredIn<Opened> = Opened extends Collection<infer V, None> ? V : never;
export const dayOf = (visit: StoredIn<typeof shop.visits>): number => visit.day;

// @ts-expect-error an annotated definition still checks the records
export const invalid: unknown = shop.users.put('ada', { email: 7 });
