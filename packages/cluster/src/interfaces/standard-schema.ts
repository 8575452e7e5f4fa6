/** What a store needs of Standard Schema, version 1 (https://standardschema.dev). */

/** A validator of zod, Valibot, ArkType or another library that implements Standard Schema. */
export interface StandardSchema<Input = unknown, Output = Input> {
  /** The property that the specification reserves. */
  readonly '~standard': {
    /** The version of the specification. */
    readonly version: 1;
    /** Returns the parsed value, or why it is invalid. */
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    /** For type inference only. */
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** The outcome of a validation. Only `issues` tells a failure, which may have a `value` too. */
export type SchemaResult<Output> =
  | {
      /** The parsed value. */
      readonly value: Output;
      /** Absent after a success. */
      readonly issues?: undefined;
    }
  | {
      /** Why the value is invalid. */
      readonly issues: readonly SchemaIssue[];
    };

/** One reason why a {@link StandardSchema} rejects a value. */
export interface SchemaIssue {
  /** In the words of the schema's library. */
  readonly message: string;
  /** The fields that lead to the invalid part. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}
