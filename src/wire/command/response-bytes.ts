import { copyOf } from '../../base/bytes.js'
import type { Response, Row } from './pb/command.js'

/**
 * Replaces the bytes in a response with copies that belong to its receiver. A response from a peer has views of the socket's buffer, and a
 * value that the caller keeps would keep all of it. A response of this node itself has the bytes of its state.
 */
export function copyResponseBytes (response: Response): Response {
  if (response.got !== undefined) response.got.value = copyOf(response.got.value)
  for (const got of response.gotMany?.values ?? []) got.value = copyOf(got.value)
  if (response.proposed !== undefined) response.proposed.result = copyOf(response.proposed.result)
  if (response.rowList !== undefined) for (const row of response.rowList.rows) copyRow(row)
  if (response.changeList !== undefined) {
    for (const change of response.changeList.changes) {
      if (change.row !== undefined) copyRow(change.row)
      change.deleted = copyOf(change.deleted)
    }
  }
  if (response.waitAnswers !== undefined) for (const answer of response.waitAnswers.answers) copyResponseBytes(answer)
  if (response.leaseState !== undefined) response.leaseState.keys = response.leaseState.keys.map(copyOf)
  if (response.messageList !== undefined) for (const message of response.messageList.messages) message.data = copyOf(message.data)
  if (response.snapshotPart !== undefined) response.snapshotPart.data = copyOf(response.snapshotPart.data)
  if (response.formation !== undefined) response.formation.message = copyOf(response.formation.message)
  if (response.joined !== undefined) response.joined.clusterId = copyOf(response.joined.clusterId)
  if (response.memberList !== undefined) response.memberList.clusterId = copyOf(response.memberList.clusterId)
  if (response.peerList !== undefined) response.peerList.clusterId = copyOf(response.peerList.clusterId)
  for (const info of [...response.peerList?.peers ?? [], ...response.met?.peers ?? []]) info.record = copyOf(info.record)
  return response
}

function copyRow (row: Row): void {
  row.key = copyOf(row.key)
  row.value = copyOf(row.value)
}
