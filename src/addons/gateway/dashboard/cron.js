import { inPath, request } from './api.js'
import { change, confirmed, el, say } from './dom.js'
import { duration, plural, timeOfDay } from './format.js'
import { refreshing } from './refresh.js'
import { sinceText } from './overview.js'

const state = { ns: undefined, jobs: [] }
const REFRESH_MS = 3_000
const RUNS = 20

async function load (app) {
  const { ns } = state
  const { jobs } = await request('cron', { query: { ns } })
  const details = await Promise.all(jobs.map(async ({ name }) => await request(`cron/${inPath(name)}`, { query: { ns, runs: RUNS } })))
  // The user may have chosen another namespace in the meantime.
  if (ns !== state.ns) return
  state.jobs = details
  app.draw()
}

const refresh = refreshing(REFRESH_MS, load)

const scheduleText = ({ schedule, timeZone }) => {
  if (typeof schedule === 'string') return `${schedule}${timeZone === 'UTC' ? '' : ` (${timeZone})`}`
  return schedule.every === undefined ? `once, at ${schedule.at}` : `every ${duration(schedule.every)}`
}

function drawRun ({ tick, state: outcome, attempt, startedAt, endedAt, error }) {
  const took = startedAt !== undefined && endedAt !== undefined ? `, took ${duration(Date.parse(endedAt) - Date.parse(startedAt))}` : ''
  const text = `${timeOfDay(tick)}: ${outcome}${attempt > 1 ? `, attempt ${attempt}` : ''}${took}${error === undefined ? '' : `. ${error}`}`
  return el('li', { class: outcome, title: text, 'data-key': tick }, el('span', { class: 'sr' }, text))
}

function drawJob (app, job) {
  const now = app.mesh.at
  const query = { ns: state.ns }
  const send = (method, path, text, { ask, ...more } = {}) => change(async () => {
    if (ask !== undefined && !await confirmed(...ask)) return
    await request(path, { method, query: { ...query, ...more } })
    say(text)
    await load(app)
  })
  const path = `cron/${inPath(job.name)}`
  const isAhead = job.aheadBy !== undefined
  const isOverdue = job.overdueBy !== undefined
  const ended = job.runs.filter(({ endedAt }) => endedAt !== undefined)
  const [last] = ended
  return el('section', { class: 'card job', 'data-key': job.name },
    el('h2', null, job.name, job.paused && el('span', { class: 'pill warn' }, 'paused'), isAhead && el('span', { class: 'pill warn' }, 'ahead'),
      isOverdue && el('span', { class: 'pill bad' }, 'overdue')),
    isOverdue && el('p', { class: 'failure' }, `Due for ${duration(job.overdueBy)}, but no worker runs this job`),
    isAhead && el('p', { class: 'note' }, `A clock was ahead, so this job rests for ${duration(job.aheadBy)}. Correct the clock, and rewind the job`),
    el('p', { class: 'note' }, scheduleText(job), ` · ${job.delivery.replaceAll('-', ' ')}`),
    el('dl', null,
      el('dt', null, 'Next'), el('dd', null, isOverdue ? 'when it has a worker' : job.next === undefined ? '–' : sinceText(Date.parse(job.next), now)),
      el('dt', null, 'Last'), el('dd', null, last === undefined ? 'no run yet' : `${last.state}, ${sinceText(Date.parse(last.endedAt), now)}`),
      job.skipped > 0 && [el('dt', null, 'Skipped'), el('dd', null, String(job.skipped))]),
    ended.length > 0 && el('p', { class: 'note' }, `${ended.filter(({ state }) => state === 'done').length} of the last ${plural(ended.length, 'run')} succeeded`),
    job.runs.length > 0 && el('ol', { class: 'runs', 'aria-label': 'Latest runs, newest last' }, [...job.runs].reverse().map(drawRun)),
    app.mayChange && el('menu', null,
      !job.paused && el('button', { type: 'button', onclick: send('POST', `${path}/trigger`, `${job.name} runs as soon as a worker is free`) }, 'Run now'),
      job.paused && el('button', {
        type: 'button', onclick: send('POST', `${path}/trigger`, `${job.name} runs once, and stays paused`, { whilePaused: true })
      }, 'Run once'),
      isAhead && el('button', { type: 'button', onclick: send('POST', `${path}/rewind`, `${job.name} is rewound`) }, 'Rewind'),
      job.paused
        ? el('button', { type: 'button', onclick: send('POST', `${path}/resume`, `${job.name} continues`) }, 'Resume')
        : el('button', { type: 'button', onclick: send('POST', `${path}/pause`, `${job.name} is paused`) }, 'Pause'),
      el('button', {
        type: 'button', class: 'danger',
        onclick: send('DELETE', path, `${job.name} is removed`, { ask: [`Remove ${job.name}?`, 'The job and its history are deleted.', 'Remove'] })
      }, 'Remove')))
}

export const cron = {
  enter (app) {
    Object.assign(state, { ns: app.group.namespace, jobs: [] })
    refresh.start(app)
  },
  leave () { refresh.stop() },
  draw: app => state.jobs.length === 0
    ? el('section', { class: 'card empty' }, el('p', null, 'There are no cron jobs in this namespace'))
    : el('div', { class: 'grid' }, state.jobs.map(job => drawJob(app, job)))
}
