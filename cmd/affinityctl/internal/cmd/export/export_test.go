package export

var WriteVAP = writeVAP
