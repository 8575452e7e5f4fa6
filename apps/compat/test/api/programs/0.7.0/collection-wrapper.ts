/** A program that wraps a collection, and writes records in the form that their schema accepts. */
import { type Collection, type Collections, collection, type StandardSchema } from '@ds/cluster';

type Given = { email: string; role?: string };
type User = Required<Given>;
type Users = Collection<User, Record<never, never>, Given>;

export function withLowerCaseIds(inner: Users): Users {
  return {
    get: (id, options) => inner.get(id.toLowerCase(), options),
    put: (id, value, options) => inner.put(id.toLowerCase(), value, options),
    delete: (id, options) => inner.delete(id.toLowerCase(), options),
    find: inner.find.bind(inner),
    query: inner.query.bind(inner),
    list: inner.list.bind(inner),
    scan: inner.scan.bind(inner),
    count: inner.count.bind(inner),
  };
}

declare const withDefault: StandardSchema<Given, User>;
// biome-ignore lint/suspicious/noExplicitAny: some schemas declare this input
declare const fromAnything: StandardSchema<any, User>;
const definitions = {
  users: collection({ schema: withDefault }),
  imported: collection({ schema: fromAnything }),
};
declare const shop: Collections<typeof definitions>;

export async function register(
  email: NonNullable<typeof definitions.users.input>['email'],
): Promise<void> {
  await shop.users.put(email, { email });
  await shop.imported.put(email, `${email},guest`);
  await withLowerCaseIds(shop.users).put(email, { email });
}
