/**
 * What callbacks such as `key` know about a request.
 *
 * TypeScript cannot infer a framework's request type through its overloaded `use` or `addHook`, and
 * this package imports no framework. A callback therefore sees the commonly used fields, besides
 * whatever was inferred. Annotate its parameter with the framework's type to see all of them.
 */
export type WithFields<Request, Fields> = [Request] extends [never] ? Fields : Request & Fields;

/** `ip`, `path` and `originalUrl` exist in Express. */
export interface NodeFields {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly ip?: string | undefined;
  readonly path?: string | undefined;
  readonly originalUrl?: string | undefined;
}

export interface FastifyFields {
  readonly method: string;
  readonly url: string;
  readonly ip: string;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

export interface KoaFields {
  readonly method: string;
  readonly url: string;
  readonly path: string;
  readonly ip: string;
  get(header: string): string;
}

export interface HonoFields {
  readonly req: {
    readonly method: string;
    readonly url: string;
    readonly path: string;
    readonly raw: Request;
    header(name: string): string | undefined;
    query(name: string): string | undefined;
    param(name: string): string | undefined;
  };
}
