import { t as LocalTransportOptions } from "./local-transport-DAqSPhdZ.js";
import { c as Transport } from "./transport-xG7uwgqD.js";
interface IpcChannel {
    send?(message: object, handle: undefined, options: undefined, callback: (error: Error | null) => void): unknown;
    prependListener(event: string, listener: (...args: unknown[]) => void): unknown;
    off(event: string, listener: (...args: unknown[]) => void): unknown;
    listeners(event: string): object[];
    emit(event: string, ...args: unknown[]): unknown;
}
interface ProcessTransportOptions extends LocalTransportOptions {
    readonly relay?: IpcChannel | undefined;
}
declare class ProcessRelay {
    #private;
    add<Child extends IpcChannel>(child: Child): Child;
    join(options: LocalTransportOptions): Promise<Transport & AsyncDisposable>;
}
declare function openProcessTransport(options: ProcessTransportOptions): Promise<Transport & AsyncDisposable>;
export { type IpcChannel, type LocalTransportOptions, ProcessRelay, type ProcessTransportOptions, openProcessTransport };
