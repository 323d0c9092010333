"""What only tasks without strict mode need: the guesses that strict mode replaces with refusals."""
