import { readFile } from 'node:fs/promises'
import { jwt, sign } from 'hono/jwt'
import { z } from 'zod'
import { createApp } from '../shared/http-app.js'
import { action } from './actions.js'
import type { Hono } from 'hono'
import type { Action, Documents } from './actions.js'

export interface ScoresApiOptions {
  /** Carries out the action of a user. Rejects with ConflictError if the rules refuse it. */
  readonly act: (user: string, action: Action) => Promise<void>
  /** Returns the documents, with every action that any node has accepted before the call. */
  readonly latest: () => Promise<Documents>
  /** Signs the tokens of users. It is the same on all nodes, so every node accepts them. */
  readonly tokenKey: string
}

const TOKEN_SECONDS = 24 * 60 * 60
const login = z.strictObject({ user: z.string().trim().min(1).max(40) })

/** The pages stay beside the source of this file, because the compiler does not copy them to `dist`. */
const PAGES_FOLDER = new URL('pages/', import.meta.url.replace(/\/dist\/(bundled\/)?(?=examples\/)/, '/'))

/** Paths of the web pages and their files. */
const pages: Record<string, { file: string, type: string }> = {
  '/': { file: 'scores.html', type: 'text/html' },
  '/scores.js': { file: 'scores.js', type: 'text/javascript' },
  '/api/cluster': { file: 'cluster.html', type: 'text/html' },
  '/cluster.js': { file: 'cluster.js', type: 'text/javascript' },
  '/style.css': { file: 'style.css', type: 'text/css' },
  '/icon.svg': { file: 'icon.svg', type: 'image/svg+xml' }
}

/** Creates the app with the pages and the API for users. */
export function scoresApi ({ act, latest, tokenKey }: ScoresApiOptions): Hono {
  const app = createApp({})
  for (const [path, { file, type }] of Object.entries(pages)) {
    app.get(path, async c => c.body(await readFile(new URL(file, PAGES_FOLDER)), 200, {
      'Content-Type': `${type}; charset=utf-8`,
      'Content-Security-Policy': "default-src 'self'; frame-ancestors 'none'"
    }))
  }

  // A real application would check a password here.
  app.post('/api/login', async c => {
    const { user } = login.parse(await c.req.json())
    return c.json({ token: await sign({ sub: user, exp: Math.floor(Date.now() / 1_000) + TOKEN_SECONDS }, tokenKey, 'HS256') })
  })

  // Any node checks the token and takes the action.
  app.post('/api/action', jwt({ secret: tokenKey, alg: 'HS256' }), async c => {
    const { sub } = c.get('jwtPayload') as { sub: string }
    await act(sub, action.parse(await c.req.json()))
    return c.json({ ok: true })
  })

  app.get('/api/games', async c => c.json({ games: Object.values((await latest()).games) }))
  app.get('/api/teams', async c => c.json({ teams: Object.values((await latest()).teams) }))
  return app
}
