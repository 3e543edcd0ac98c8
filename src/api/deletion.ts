import type { AbortOptions } from '../base/async/signals.js'

export interface DeletionOperations {
  /**
   * Deletes the namespace with all its data, on all members. It cannot be undone. A client needs the role `admin`.
   *
   * Resolves once the group has committed the deletion, and also if it was deleted before. From then on, every other call fails with
   * NamespaceDeletedError. Each member closes its handle and erases its copy. A member that is away does that when it returns.
   *
   * @throws MembershipError if another group has taken over, or if it is the directory of a pool that has
   * namespaces; NotAuthorizedError; NoLeaderError: nothing was deleted; UnknownOutcomeError: call it again
   */
  destroy: (options?: AbortOptions) => Promise<void>
}
