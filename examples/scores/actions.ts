import { z } from 'zod'

/** Ids are also the names of files. */
export const id = z.string().regex(/^[a-z0-9][\w-]{0,63}$/i, 'must consist of letters, digits, _ and -, and begin with a letter or digit')
const name = z.string().trim().min(1).max(60)

/** What users can do, as `POST /api/action` takes it. */
export const action = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('createGame'), game: id, home: name, away: name }),
  z.strictObject({ type: z.literal('score'), game: id, team: z.enum(['home', 'away']), points: z.int().min(-3).max(3) }),
  z.strictObject({ type: z.literal('finishGame'), game: id }),
  z.strictObject({ type: z.literal('saveTeam'), team: id, name, players: z.array(name).max(50) })
])
export type Action = z.infer<typeof action>

export interface Play { readonly team: 'home' | 'away', readonly points: number, readonly user: string, readonly time: number }

export interface Game {
  readonly id: string
  readonly home: string
  readonly away: string
  readonly score: { readonly home: number, readonly away: number }
  readonly finished: boolean
  /** The newest plays, newest first. */
  readonly plays: readonly Play[]
}

export interface Team { readonly id: string, readonly name: string, readonly players: readonly string[] }

/** All documents, by their ids. */
export interface Documents { games: Record<string, Game>, teams: Record<string, Team> }
export type Collection = keyof Documents
export interface Change { readonly collection: Collection, readonly document: Game | Team }

/** Number of plays to keep in a game. */
const PLAYS = 20

/** Returns the document that an action changes, in its new state, or the reason why the action is refused. Changes nothing itself. */
export function perform (action: Action, { games }: Documents, user: string, time: number): Change | string {
  if (action.type === 'saveTeam') {
    return { collection: 'teams', document: { id: action.team, name: action.name, players: action.players } }
  }
  const game = Object.hasOwn(games, action.game) ? games[action.game] : undefined
  if (action.type === 'createGame') {
    if (game !== undefined) return `The game ${action.game} already exists`
    const { home, away } = action
    return { collection: 'games', document: { id: action.game, home, away, score: { home: 0, away: 0 }, finished: false, plays: [] } }
  }
  if (game === undefined) return `There is no game ${action.game}`
  if (game.finished) return `The game ${action.game} is over`
  if (action.type === 'finishGame') return { collection: 'games', document: { ...game, finished: true } }
  const { team, points } = action
  const play: Play = { team, points, user, time }
  const score = { ...game.score, [team]: Math.max(0, game.score[team] + points) }
  return { collection: 'games', document: { ...game, score, plays: [play, ...game.plays].slice(0, PLAYS) } }
}
