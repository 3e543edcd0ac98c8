import { inspect } from 'node:util'

/**
 * Makes `console.log` show the instances of a class as a name and a few properties, and `JSON.stringify` as those properties. A property
 * that is a method is called. The default would show the inner parts of the node, with tokens and secrets, or throw because of a cycle.
 */
export function printAs<T extends object> (
  type: { readonly prototype: T }, name: string, properties: ReadonlyArray<keyof T>, onlyInJson: ReadonlyArray<keyof T> = []
): void {
  function summarize (object: T, keys: ReadonlyArray<keyof T>): object {
    const read = (value: unknown): unknown => typeof value === 'function' ? value.call(object) : value
    return Object.fromEntries(keys.map(key => [key, read(object[key])]))
  }
  Object.defineProperties(type.prototype, {
    // Writable, so that a program can still assign its own.
    toJSON: { value (this: T): object { return summarize(this, [...properties, ...onlyInJson]) }, writable: true, configurable: true },
    [inspect.custom]: {
      value (this: T, _depth: number, options: object): string { return `${name} ${inspect(summarize(this, properties), options)}` }
    }
  })
}

/**
 * Makes `console.log` show a plain object as a name and a few properties, without its methods. Returns the object. Getters are not called,
 * because the value of an invalid item throws.
 */
export function withSummary<T extends object> (name: string, properties: readonly string[], object: T): T {
  return Object.defineProperty(object, inspect.custom, {
    value (_depth: number, options: object): string {
      const shown = Object.entries(Object.getOwnPropertyDescriptors(object)).filter(([key]) => properties.includes(key))
      return `${name} ${inspect(Object.defineProperties({}, Object.fromEntries(shown)), options)}`
    }
  })
}
