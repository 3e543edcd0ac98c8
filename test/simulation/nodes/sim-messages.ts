import { errorFromWire } from '../../../src/errors.js'
import type { RequestBody, Response } from '../../../src/wire/index.js'

/** Copies the command of a write, because its sender frees it after the response. */
export function asReceived (body: RequestBody): RequestBody {
  return body.propose === undefined ? body : { ...body, propose: { ...body.propose, command: new Uint8Array(body.propose.command) } }
}

export function settleWith (answer: Response, resolve: (response: Response) => void, reject: (error: Error) => void): void {
  const { failure } = answer
  if (failure === undefined) resolve(answer)
  else reject(errorFromWire(failure.name, failure.message, failure.leader, failure))
}
