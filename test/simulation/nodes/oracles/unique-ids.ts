import { byteString } from '../../../../src/base/bytes.js'
import { idsIn } from '../../../../src/requests/member/write-notes.js'
import { NodeOracle } from '../oracle.js'
import type { Stored } from '../image.js'

/** No id of a write is committed twice in one group. */
export class UniqueIds extends NodeOracle {
  readonly name = 'no id is committed twice'
  private readonly places = new Map<string, number>()

  override committed (cluster: string, { entry: { index, note } }: Stored): void {
    if (note === undefined) return
    for (const id of idsIn(byteString(note))) {
      const known = this.places.get(`${cluster} ${id}`)
      if (known !== undefined) this.fail(`the write ${id} is committed at ${known} and at ${index}`)
      this.places.set(`${cluster} ${id}`, index)
    }
  }
}
