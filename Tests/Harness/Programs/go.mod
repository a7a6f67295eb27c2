// Only for the linters; installing.py builds each program in a module of its own.
module clienttests

go 1.19

require electd v0.0.0

replace electd => ../../../Clients/Go
