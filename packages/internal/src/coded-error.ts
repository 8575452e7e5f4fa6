/**
 * The base of every package's error class: an error with a `code` to match on.
 *
 * A program that loads a package through both `import` and `require` has two copies of each class.
 * `instanceof` recognises errors of either copy by the prefix of their code.
 */
export abstract class CodedError<Code extends string> extends Error {
  /** The prefix of all codes of a subclass, such as `STORAGE_`. */
  protected static readonly codePrefix: string;
  readonly code: Code;

  constructor(code: Code, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }

  static override [Symbol.hasInstance]<E>(
    this: { readonly prototype: E },
    value: unknown,
  ): value is E {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
    const { name, codePrefix } = this as unknown as typeof CodedError;
    // A subclass without a prefix of its own means something narrower than the prefix does.
    if (!(value instanceof Error && Object.hasOwn(this, 'codePrefix'))) return false;
    // A bundler may have renamed both classes, so their prefixes are compared too.
    const other = value.constructor as unknown as typeof CodedError;
    if (value.name !== name && other.codePrefix !== codePrefix) return false;
    return String((value as { code?: unknown }).code).startsWith(codePrefix);
  }
}

/** The message of any thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/**
 * The first error in the chain of causes that says `isFinal`, which means that neither this call nor
 * any later one can succeed. A loop that retries other failures must end with such an error.
 */
export function finalCauseOf(error: unknown): Error | undefined {
  return causesOf(error).find(({ isFinal }) => isFinal === true);
}

/** Whether a server has refused the call for lack of a grant, which may be given later. */
export function isDenied(error: unknown): boolean {
  return causesOf(error).some(({ code }) => String(code).endsWith('_PERMISSION_DENIED'));
}

/** The error and its causes. The bound guards against a cycle. */
function causesOf(error: unknown): (Error & { code?: unknown; isFinal?: unknown })[] {
  const chain = [Object(error)];
  while (chain.length < 8 && chain.at(-1).cause) chain.push(Object(chain.at(-1).cause));
  return chain;
}
