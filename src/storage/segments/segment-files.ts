/** The name of a file: its folder, a slash, and its name there. */
export type SegmentPath = `${string}/${string}`

/** The files of large segments. A failed write fails the store that they belong to. */
export interface SegmentFiles {
  /** Returns the names in a folder. It need not exist. */
  list: (folder: string) => Promise<string[]>
  /** Creates a file, and its folder if necessary. The contents are durable then, and the name is after {@link sync}. */
  write: (path: SegmentPath, bytes: Uint8Array) => Promise<void>
  /** Makes the new names and the deletions of a folder durable. */
  sync: (folder: string) => Promise<void>
  /** Opens a file for reads. Returns false if it does not exist. */
  open: (path: SegmentPath) => boolean
  /** Returns bytes that are valid until the next read. They are too few if the file is, and undefined if it is missing or unreadable. */
  read: (path: SegmentPath, from: number, to: number) => Uint8Array | undefined
  /** Brings a part of a file into the cache of the operating system. */
  warm: (path: SegmentPath, from: number, to: number) => Promise<void>
  /** Closes a file until its next read. */
  close: (path: SegmentPath) => void
  /** The file need not exist. */
  delete: (path: SegmentPath) => Promise<void>
  /** Deletes a folder with its files, durably. It need not exist. */
  deleteFolder: (folder: string) => Promise<void>
}

export const folderOf = (path: SegmentPath): string => path.slice(0, path.indexOf('/'))
