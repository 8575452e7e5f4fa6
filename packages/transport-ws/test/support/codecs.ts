/** The codec of each platform. The tests run against both. */

import type { Codec } from '@ds/internal/frames';
import { nodeCodec } from '@ds/internal/node-codec';
import { portableCodec } from '@ds/internal/portable-codec';

export const codecs: readonly (readonly [host: string, codec: Codec])[] = [
  ['node', nodeCodec],
  ['browser', portableCodec],
];
