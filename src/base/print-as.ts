import { inspect } from 'node:util'

/**
 * Makes `console.log` show the instances of a class as a name and a few properties. A property that is a method is called. The default
 * would show the inner parts of the node, with tokens and secrets.
 */
export function printAs<T extends object> (type: { readonly prototype: T }, name: string, properties: ReadonlyArray<keyof T>): void {
  Object.defineProperty(type.prototype, inspect.custom, {
    value (this: T, _depth: number, options: object): string {
      const read = (value: unknown): unknown => typeof value === 'function' ? value.call(this) : value
      return `${name} ${inspect(Object.fromEntries(properties.map(key => [key, read(this[key])])), options)}`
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
