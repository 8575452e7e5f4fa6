/** The least that opening a store on the origin private file system must do. Needs a worker. */
interface AccessHandle {
  read(target: Uint8Array): number;
  close(): void;
}

/** Opens one file for synchronous access, and reads it. The caller must close it. */
export async function openOneFile(): Promise<AccessHandle> {
  const root = await navigator.storage.getDirectory();
  const file = (await root.getFileHandle('floor', { create: true })) as FileSystemFileHandle & {
    createSyncAccessHandle(): Promise<AccessHandle>;
  };
  const handle = await file.createSyncAccessHandle();
  handle.read(new Uint8Array(4_096));
  return handle;
}
