// Package views groups what describes the state for people: findings on whether clients are all right (assess), the
// table of alarms (alarm), the words for who did what (wording), the types of query rates (querystats), and what a
// new feature level would change (upgrade).
//
// It may import base, model, package policy, health, answers and writes. wording imports only the first three, so that
// answers and writes can use it.
package views
