// Package codec has what the decoders of packages payload and znodes share: reading and writing a protobuf without
// losing unknown fields, finding where one is broken, and printing untrusted bytes. All functions are pure.
package codec
