// @ts-check
import { defineConfig } from 'oxlint'

/**
 * Layers of src/, the lowest first. Each may import the layers that it lists, besides itself, `errors.ts` and `async/`.
 * The core, raft/, imports nothing from outside itself.
 * @type {Record<string, string[]>}
 */
const layers = {
  async: [],
  raft: [],
  keys: [],
  storage: ['raft', 'keys', 'machine'],
  wire: ['raft', 'keys', 'storage'],
  machine: ['raft', 'storage'],
  engine: ['raft', 'keys', 'storage', 'wire', 'machine'],
  formation: ['raft', 'keys', 'storage', 'wire', 'machine'],
  backup: ['raft', 'keys', 'storage', 'machine'],
  recipes: ['machine'],
  service: ['raft', 'keys', 'storage', 'wire', 'machine', 'engine', 'formation', 'recipes', 'backup'],
  offline: ['raft', 'keys', 'storage', 'wire', 'machine', 'formation', 'recipes', 'backup', 'service'],
  gateway: ['machine', 'engine', 'recipes', 'service'],
  testing: ['recipes', 'service'],
  cli: ['raft', 'keys', 'storage', 'wire', 'machine', 'engine', 'formation', 'recipes', 'backup', 'service', 'offline', 'gateway']
}

/** Folders of src/service/, the lowest first. Each imports only those before it. */
const rooms = ['api', 'protocol', 'access', 'peers', 'leader', 'kv', 'member', 'client', 'node']

/**
 * Folders of src/wire/, the lowest first. `link` and `command` do not know each other.
 * @type {Record<string, string[]>}
 */
const wires = { stream: [], link: ['stream'], command: ['stream'] }

/** @typedef {{ group?: string[], regex?: string, message: string }} Pattern */

/** @type {Pattern} */
const oldFormat = { regex: '(^|/)format-1/', message: 'Only offline/migrate.ts may import the reader of format 1.' }

/** @type {(files: string, banned: string[], message: string, ...more: Pattern[]) => import('oxlint').OxlintOverride} */
const importRule = (files, banned, message, ...more) => ({
  files: [files],
  rules: { 'no-restricted-imports': ['error', { patterns: [...(banned.length === 0 ? [] : [{ group: banned.map(name => `**/${name}/**`), message }]), ...more] }] }
})
/** @type {(layer: string) => string[]} */
const outside = layer => Object.keys(layers).filter(other => other !== layer && other !== 'async' && !layers[layer]?.includes(other))
const oneWay = 'Imports point one way: see the layers in oxlint.config.js.'

const layerRules = [
  importRule('src/**/*.ts', [], oneWay, oldFormat),
  ...Object.keys(layers).map(layer => importRule(`src/${layer}/**/*.ts`, outside(layer), oneWay, oldFormat,
    ...(layer === 'raft' ? [{ regex: '^[^.]|^(\\.\\./)+(errors|async/)', message: 'The core imports nothing from outside itself.' }] : []))),
  // These also hold the rule of their layer, because the last one that matches a file counts.
  ...rooms.map((room, i) => importRule(`src/service/${room}/**/*.ts`, outside('service'), oneWay, oldFormat, { regex: `^\\.\\./(${rooms.slice(i + 1).join('|') || '-'})/`, message: `service/${room}/ is below this folder: imports point one way.` })),
  ...Object.entries(wires).map(([folder, below]) => importRule(`src/wire/${folder}/**/*.ts`, outside('wire'), oneWay, oldFormat,
    { regex: `^\\.\\./(${Object.keys(wires).filter(other => other !== folder && !below.includes(other)).join('|')})/`, message: `wire/${folder}/ must not know this folder.` })),
  importRule('src/offline/migrate.ts', outside('offline'), oneWay)
]

/** `#name` is private at run time, too. Only the parameters of a constructor cannot be written like this. */
const privateNames = {
  selector: ':matches(PropertyDefinition, MethodDefinition[kind!="constructor"])[accessibility="private"]',
  message: 'Write #name for a private member.'
}

/**
 * A pure module has no clock, chance, timer or promise: it must run the same, to the last byte, from the same inputs.
 * @type {import('oxlint').OxlintOverride['rules']}
 */
const pure = {
  'no-restricted-globals': ['error', 'Date', 'performance', 'setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'process', 'crypto', 'Promise', 'fetch'],
  'no-restricted-properties': ['error', { object: 'Math', property: 'random', message: 'Randomness is handed in.' }],
  'eslint-js/no-restricted-syntax': ['error', privateNames,
    { selector: 'AwaitExpression', message: 'The core is synchronous.' },
    { selector: ':function[async=true]', message: 'The core is synchronous.' },
    { selector: 'ForOfStatement[await=true]', message: 'The core is synchronous.' }
  ]
}

export default defineConfig({
  ignorePatterns: ['api/**', 'dist/**', '**/pb/*.ts', 'coverage/**'],
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  plugins: ['typescript'],
  // ESLint's own code, for the rules that oxlint does not have itself.
  jsPlugins: [{ name: 'eslint-js', specifier: 'oxlint-plugin-eslint' }],
  categories: { correctness: 'off' },
  rules: {
    'eqeqeq': 'error',
    'no-array-constructor': 'error',
    'no-console': ['error', { allow: ['error', 'warn'] }],
    'no-unused-expressions': 'error',
    'no-unused-vars': ['error', { argsIgnorePattern: '^_' }],
    'no-var': 'error',
    'prefer-const': 'error',
    'prefer-rest-params': 'error',
    'prefer-spread': 'error',
    'typescript/ban-ts-comment': 'error',
    'typescript/consistent-type-imports': 'error',
    'typescript/no-duplicate-enum-values': 'error',
    'typescript/no-empty-object-type': 'error',
    'typescript/no-explicit-any': 'error',
    'typescript/no-extra-non-null-assertion': 'error',
    'typescript/no-floating-promises': 'error',
    'typescript/no-misused-new': 'error',
    'typescript/no-misused-promises': ['error', { checksVoidReturn: { arguments: false } }],
    'typescript/no-namespace': 'error',
    'typescript/no-non-null-asserted-optional-chain': 'error',
    'typescript/no-require-imports': 'error',
    'typescript/no-this-alias': 'error',
    'typescript/no-unnecessary-type-constraint': 'error',
    'typescript/no-unsafe-declaration-merging': 'error',
    'typescript/no-unsafe-function-type': 'error',
    'typescript/no-wrapper-object-types': 'error',
    'typescript/prefer-as-const': 'error',
    'typescript/prefer-namespace-keyword': 'error',
    'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
    'typescript/triple-slash-reference': 'error'
  },
  overrides: [
    { files: ['src/cli/**', 'bench/**', 'examples/**'], rules: { 'no-console': 'off' } },
    {
      files: ['src/**/*.ts'],
      rules: { 'eslint-js/max-len': ['error', { code: 140, ignoreUrls: true }], 'eslint-js/no-restricted-syntax': ['error', privateNames] }
    },
    ...layerRules,
    { files: ['src/raft/**/*.ts', 'src/formation/pure/**/*.ts'], rules: pure }
  ]
})
