/**
 * A lease id, and the random name under which its holder has asked for the lease, in hex. A damaged leader may give a holder an id that the
 * other members have given to another one. So a holder sends both, and each leader checks that they belong together.
 */
export interface LeaseClaim { readonly id: number, readonly claim: string }

/** Returns the claims to send for a lease. */
export const claimsOf = ({ id, claim }: LeaseClaim): LeaseClaim[] => [{ id, claim }]

/** Returns the field of a request that has the claims. */
export const claimsField = (claims: readonly LeaseClaim[] = []): { claims?: { list: LeaseClaim[] } } =>
  claims.length === 0 ? {} : { claims: { list: [...claims] } }

interface Leases { leases: () => ReadonlyMap<number, unknown>, leaseClaim: (id: number) => string | undefined }

/** Returns the ids whose lease exists, and belongs to another holder. */
export function misclaimed (claims: readonly LeaseClaim[], state: Leases | undefined): number[] {
  return claims.filter(({ id, claim }) => state?.leases().has(id) === true && state.leaseClaim(id) !== claim).map(({ id }) => id)
}
