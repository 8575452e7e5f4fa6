import { t as LocalTransportOptions } from "./local-transport-DAqSPhdZ.js";
import { c as Transport } from "./transport-xG7uwgqD.js";
type Port = InstanceType<typeof MessagePort>;
interface ThreadTransportOptions extends LocalTransportOptions {
    readonly port: Port;
}
declare class ThreadRelay {
    #private;
    createPort(): Port;
}
declare function openThreadTransport(options: ThreadTransportOptions): Promise<Transport & AsyncDisposable>;
export { type LocalTransportOptions, ThreadRelay, type ThreadTransportOptions, openThreadTransport };
