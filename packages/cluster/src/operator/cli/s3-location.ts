/** A backup in an S3 bucket, configured by the variables that the AWS tools use. */
import { connectS3, type S3Options } from '@ds/objects/s3';
import type { Location } from './backup-location.ts';
import { CommandError, invalid } from './exit-codes.ts';

/** Nothing has a default that could send a backup to another server than the operator meant. */
export async function s3Location(
  location: string,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<Location> {
  // Not parsed as a URL: as in the AWS CLI, the key is literal text.
  const [, bucket, key] = /^s3:[/][/]([^/]+)[/](.*[^/])$/is.exec(location) ?? [];
  if (bucket === undefined || key === undefined) {
    throw invalid(`an S3 location must look like s3://BUCKET/KEY, got '${location}'`);
  }
  const required = (name: string): string => {
    const value = environment[name];
    if (!value) throw invalid(`an s3:// location needs the variable ${name}`);
    return value;
  };
  const options: S3Options = {
    endpoint: environment.AWS_ENDPOINT_URL_S3 || required('AWS_ENDPOINT_URL'),
    region: environment.AWS_REGION || environment.AWS_DEFAULT_REGION || undefined,
    bucket,
    credentials: {
      accessKeyId: required('AWS_ACCESS_KEY_ID'),
      secretAccessKey: required('AWS_SECRET_ACCESS_KEY'),
      sessionToken: environment.AWS_SESSION_TOKEN,
    },
  };
  // Its idle connections do not keep the process alive, so it needs no closing.
  const store = await connectS3(options).catch((cause: Error & { code?: string }) => {
    const message = `cannot open '${location}': ${cause.message}`;
    if (cause.code === 'OBJECTS_UNAVAILABLE')
      throw new CommandError(cause.code, message, { cause });
    throw invalid(message, cause);
  });
  /** A restore reads twice, and must get the backup that it has verified. */
  let version: string | undefined;
  return {
    exists: async () => (await store.head(key)) !== undefined,
    async *read() {
      const content = await store.get(key, version === undefined ? {} : { if: { version } });
      if (content === undefined) throw invalid(`there is no object '${location}'`);
      version = content.version;
      yield* content.body;
    },
    async write(chunks) {
      await store.put(key, chunks);
    },
  };
}
