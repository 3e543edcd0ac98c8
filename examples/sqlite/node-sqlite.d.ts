// The types of Node 20 lack this module. With newer @types/node, leave this file out.
declare module 'node:sqlite' {
  type Value = string | number | null
  export class DatabaseSync {
    readonly isTransaction: boolean
    constructor (path: string)
    exec (sql: string): void
    prepare (sql: string): {
      run: (...values: Value[]) => unknown
      get: (...values: Value[]) => Record<string, Value> | undefined
      all: (...values: Value[]) => Array<Record<string, Value>>
    }
    close (): void
  }
  export function backup (database: DatabaseSync, path: string): Promise<number>
}
