"""Karpenter as a controller: it creates NodeClaims, launches their nodes, and removes empty nodes."""
