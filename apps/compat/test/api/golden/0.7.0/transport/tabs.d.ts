import { t as LocalTransportOptions } from "./local-transport-DAqSPhdZ.js";
import { c as Transport } from "./transport-xG7uwgqD.js";
declare function openTabTransport(options: LocalTransportOptions): Promise<Transport & AsyncDisposable>;
export { type LocalTransportOptions, openTabTransport };
